/** One question at a time, about everybody who was asked about while the one before was under way. */
export function inBatches(
  sizeMax: number,
  ask: (all: readonly string[]) => Promise<void>,
): (some: readonly string[]) => Promise<void> {
  let last: Promise<void> = Promise.resolve();
  let next: { readonly all: Set<string>; readonly done: Promise<void> } | null = null;

  async function askAll(all: ReadonlySet<string>): Promise<void> {
    const list = [...all];
    for (let at = 0; at < list.length; at += sizeMax) await ask(list.slice(at, at + sizeMax));
  }

  return (some) => {
    if (next === null) {
      const all = new Set<string>();
      const begin = (): Promise<void> => {
        next = null;
        return askAll(all);
      };
      last = last.then(begin, begin);
      next = { all, done: last };
    }
    for (const one of some) next.all.add(one);
    return next.done;
  };
}
