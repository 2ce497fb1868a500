import * as crdt from "@coppice/crdt";
import * as crdtTesting from "@coppice/crdt/testing";
import * as replication from "@coppice/replication";
import * as libp2p from "@coppice/replication/libp2p";
import * as relay from "@coppice/replication/relay";
import * as storage from "@coppice/storage";
import * as registry from "@coppice/storage/registry";
import * as storageTesting from "@coppice/storage/testing";
import { expect, test } from "vitest";
import * as coppice from "./index.ts";
import * as ownLibp2p from "./libp2p/index.ts";
import * as ownRegistry from "./registry/index.ts";
import * as ownRelay from "./relay/index.ts";
import * as ownTesting from "./testing/index.ts";

/** Marked `@internal`: what only the packages need of each other. */
const INTERNAL = new Set([
  "isCustomType",
  "limitAutomergeChanges",
  "limitNesting",
  "Acknowledged",
  "BaseGroupStore",
  "createMemberStore",
  "withLookups",
  "domainKeyPrefixes",
  "exportWithUnstored",
  "hasGroups",
  "replaceInventoryOf",
  "RECEIPT_SPACE",
  "TAILS_KEY",
  "PLACED_SECRET",
  "recordedPlaces",
  "CREDENTIAL_BYTES_MAX",
  "CompiledRules",
  "Growth",
  "OpenWrite",
  "SlowBackend",
  "Trial",
  "UndoHistory",
  "allows",
  "deadRows",
  "directoryMistake",
  "encodingOf",
  "extendSessionToken",
  "fromBase64",
  "groupKeyPrefixes",
  "hasRepeatedLoads",
  "hashText",
  "inflate",
  "isEqualValue",
  "isPosition",
  "isStandardSchema",
  "journalSuite",
  "jsonTrouble",
  "lookalikeOf",
  "noteLoad",
  "onlyRemoves",
  "parseExactJson",
  "placeBetween",
  "keyAges",
  "keyCollector",
  "ValuePaths",
  "rebaserOf",
  "recount",
  "filledStamps",
  "copyRowFields",
  "requiredVersion",
  "retime",
  "removeRepeatedLoads",
  "revertLoads",
  "sealedState",
  "sealedType",
  "stampName",
  "stepwise",
  "storageOf",
  "toBase64",
  "tooOld",
  "validate",
  "valueFromJson",
  "valueToJson",
  "watchKeys",
  "writeFramed",
  "writeNoOp",
]);

test.each<[string, object[], object]>([
  ["coppice", [crdt, replication, storage], coppice],
  ["coppice/libp2p", [libp2p], ownLibp2p],
  ["coppice/registry", [registry], ownRegistry],
  ["coppice/relay", [relay], ownRelay],
  ["coppice/testing", [crdtTesting, storageTesting], ownTesting],
])("one import of %s has everything of the packages below", (_name, modules, own) => {
  const below = modules.flatMap((module) => Object.keys(module));
  const here = new Set(Object.keys(own));
  expect(below.filter((name) => !here.has(name) && !INTERNAL.has(name))).toEqual([]);
});
