// Divides the long pages by subject. An entry gets its `@category` from the file that declares it, unless its docstring has one.
import { Comment, CommentTag, ReflectionKind } from "typedoc";

/** For each page, its categories in their order, with the entries that begin each. */
const CATEGORIES = {
  coppice: {
    Nodes: ["createNode", "NodeOptions", "Node", "BaseNode", "createClient", "ClientOptions"],
    Replicas: ["Replica", "MutateOptions", "Write"],
    "Data types": [],
    "Permissions and checks": ["Access", "User", "Rules"],
    Errors: [],
    "Storage tools": [],
    "Extension interfaces": ["CrdtType", "StorageBackend", "Transport"],
  },
  "coppice/collections": {
    Tables: ["defineTable", "openTable", "Table", "transact"],
    "Import and export": ["importRows", "exportRows"],
    "Maps and models": ["openMap", "model"],
    Errors: [],
  },
};

/** The first pattern applies that matches `PACKAGE/PATH#NAME`, such as `crdt/types/list.d.ts#list`. */
const RULES = {
  coppice: [
    [/#\w+Error(Code)?$/, "Errors"],
    [/#(memoryStorage|GroupId|GroupStatus|VERSION)$|metrics\.d/, "Nodes"],
    [/#(saveState|SaveState\w*|SetAsideWrite|RefusalCode|Undo\w+|Layered|Origin)$/, "Replicas"],
    [/#(Value|Storable|VALUE_\w+|ValueOf|MutatorOf|AnyCrdtType)$/, "Data types"],
    [/#(CredentialSource|LoginStatus)$/, "Nodes"],
    [/^replication\/.*(access\/|permissions\/|precheck|#Level$)/, "Permissions and checks"],
    [/^replication\/.*point-in-time/, "Storage tools"],
    [/^replication\/transport\.|^storage\/backend\.|#SharedJournal$/, "Extension interfaces"],
    [/^replication\/(node\/replica\/|.*#(Presence\w*|BROADCAST_\w+|AckLevel)$)/, "Replicas"],
    [/^crdt\/(types|list|sealed)\/|^crdt\/.*#(\w+View|\w+Mutator)$/, "Data types"],
    [/^crdt\//, "Extension interfaces"],
    [/^storage\//, "Storage tools"],
    [/^/, "Nodes"],
  ],
  "coppice/collections": [
    [/#\w+Error(Code)?$/, "Errors"],
    [/^collections\/files\//, "Import and export"],
    [/^collections\/shared\//, "Maps and models"],
    [/^/, "Tables"],
  ],
};

/** Public signatures name these types, but no entry point exports them. The members of the interfaces are internal. */
const UNEXPORTED = new Set(["Layered", "NodeStorage", "SharedJournal", "Synchronous", "Tabs"]);

const KINDS = [ReflectionKind.Function | ReflectionKind.Variable, ReflectionKind.Class, ReflectionKind.All];

/** Gives those types an entry on the page `coppice`. */
export function addUnexportedTypes(context) {
  const [program] = context.programs;
  const page = context.project.getChildByName(["coppice"]);
  const scope = context.withScope(page);
  scope.setActiveProgram(program);
  const own = program.getSourceFiles().filter(({ fileName }) => !fileName.includes("/node_modules/"));
  for (const { name } of own.flatMap(({ statements }) => statements)) {
    if (!UNEXPORTED.has(name?.text) || page.getChildByName([name.text]) !== undefined) continue;
    context.converter.convertSymbol(scope, program.getTypeChecker().getSymbolAtLocation(name));
    const entry = page.getChildByName([name.text]);
    for (const member of entry.children?.slice() ?? []) context.project.removeReflection(member);
    entry.comment.summary.push({ kind: "text", text: "\n\nThis type is not exported." });
  }
  scope.setActiveProgram(undefined);
}

/** Adds the tag `@category` to the entries of the pages that have categories. */
export function categorize(project) {
  for (const page of project.children) {
    for (const entry of page.name in RULES ? page.children : []) {
      if ([entry, ...(entry.signatures ?? [])].some(({ comment }) => comment?.getTag("@category"))) continue;
      const { packageName, packagePath } = project.getSymbolIdFromReflection(entry);
      const place = `${packageName.replace("@coppice/", "")}/${packagePath.replace(/^(dist|src)\//, "")}#${entry.name}`;
      const [, text] = RULES[page.name].find(([pattern]) => pattern.test(place));
      const holder = entry.signatures?.[0] ?? entry;
      (holder.comment ??= new Comment()).blockTags.push(new CommentTag("@category", [{ kind: "text", text }]));
    }
  }
}

/** Within a category, the listed entries come first. Then come values, classes and types, each by name. */
export function sortCategories(project) {
  for (const page of project.children.filter(({ name }) => name in CATEGORIES)) {
    const titles = Object.keys(CATEGORIES[page.name]);
    page.categories.sort((a, b) => titles.indexOf(a.title) - titles.indexOf(b.title));
    for (const { title, children } of page.categories) {
      const first = CATEGORIES[page.name][title] ?? [];
      const rank = (one) =>
        first.includes(one.name) ? first.indexOf(one.name) : first.length + KINDS.findIndex((kind) => one.kindOf(kind));
      children.sort((a, b) => rank(a) - rank(b) || a.name.localeCompare(b.name, "en"));
    }
  }
}
