// WorkList visits each item once, in order, including items added during iteration.
import { describe, expect, it } from "vitest";
import { WorkList } from "../../src/base/work-list.js";

const item = (name: string) => ({ name, isListed: false });

describe("WorkList", () => {
  it("visits each item once, in order, however often it was added", () => {
    const list = new WorkList<ReturnType<typeof item>>();
    const [a, b] = [item("a"), item("b")];
    for (const one of [a, b, a, b, a]) list.add(one);
    const seen: string[] = [];
    list.run(({ name }) => seen.push(name) > 0);
    expect(seen).toEqual(["a", "b"]);
    expect(list.length).toBe(0);
  });

  it("visits items added during iteration, including the current one", () => {
    const list = new WorkList<ReturnType<typeof item>>();
    const [a, b] = [item("a"), item("b")];
    list.add(a);
    const seen: string[] = [];
    list.run((one) => {
      if (seen.push(one.name) === 1) for (const more of [b, a]) list.add(more);
      return true;
    });
    expect(seen).toEqual(["a", "b", "a"]);
  });

  it("retains the item at which iteration stopped and all later ones", () => {
    const list = new WorkList<ReturnType<typeof item>>();
    for (const name of ["a", "b", "c"]) list.add(item(name));
    const seen: string[] = [];
    list.run(({ name }) => seen.push(name) < 2);
    expect(list.length).toBe(2);
    list.run(({ name }) => seen.push(name) > 0);
    expect(seen).toEqual(["a", "b", "b", "c"]);
  });

  it("skips removed items", () => {
    const list = new WorkList<ReturnType<typeof item>>();
    const [a, b] = [item("a"), item("b")];
    list.add(a);
    list.add(b);
    list.delete(a);
    const seen: string[] = [];
    list.run(({ name }) => seen.push(name) > 0);
    expect(seen).toEqual(["b"]);
  });
});
