/** Ids in the order they came; cheap to take from, however many wait. */
export interface IdLine {
  readonly length: number;
  push(id: string): void;
  next(): string | undefined;
}

export function idLine(): IdLine {
  let ids: string[] = [];
  let at = 0;
  return {
    get length() {
      return ids.length - at;
    },
    push: (id) => void ids.push(id),
    next() {
      const id = ids[at++];
      if (at >= ids.length) {
        ids = [];
        at = 0;
      }
      return id;
    },
  };
}
