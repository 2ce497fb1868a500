import { expect, it } from "vitest";
import { describeInEngines } from "./engines.ts";
import { PageServer, bundlePage } from "./page-server.ts";

describeInEngines("useClient, useTable and useGroup", (engine) => {
  it("follow their arguments and their component in StrictMode", async ({ onTestFinished }) => {
    const [files, device] = [new PageServer(await bundlePage("react-open-page.ts")), await engine.start()];
    onTestFinished(() => device.remove().then(() => files.close()));
    const page = await device.open(await files.listen());
    const show = (props: object) => page.evaluate<string>(`show(${JSON.stringify(props)})`);
    const shows = (text: string) =>
      expect.poll(() => page.evaluate("failures[0] ?? document.body.textContent")).toBe(text);
    const started = () => page.evaluate<number>("clients.length");
    const held = () => page.evaluate<number>("navigator.locks.query().then(({ held }) => held.length)");
    await expect.poll(() => page.evaluate("typeof erase")).toBe("function");

    await show({ user: "ann" });
    await shows("0 untitled");
    // Only the development build of React runs effects twice.
    expect(await page.evaluate("effects")).toBe(2);
    await page.click("button");
    await shows("1 Plan");
    expect(await show({ user: "ann" })).toBe("1 Plan");
    expect(await show({ user: "ann", note: "second" })).toBe("closed");
    await shows("1 untitled");
    expect(await started()).toBe(1);

    expect(await show({ user: "bob" })).toBe("closed");
    await shows("0 untitled");

    // Each key mounts another component, which needs the storage that the last one is still closing.
    for (let key = 0; key < 5; key++) {
      await show({ user: "ann", key });
      if (key % 2 === 0) await shows("1 Plan");
    }

    await show({ user: "ann", key: 4, isHidden: true });
    await expect.poll(held).toBe(0);
    await show({ user: "ann", key: 4 });
    await shows("1 Plan");

    await page.evaluate("erase()");
    await shows("closed");
    expect(await page.evaluate("closings")).toBe(1);
    await show({});
    await expect.poll(held).toBe(0);
    await show({ user: "ann" });
    await shows("0 untitled");

    await show({ user: "" });
    await shows("INVALID_OPTIONS");
    await expect.poll(held).toBe(0);
    expect(device.errors).toEqual([]);
  });
});
