/**
 * A set of texts that finds its members one keystroke away from any text: a character inserted, deleted or replaced, or two
 * adjacent ones swapped.
 *
 * The members are kept sorted, so those with a common prefix are adjacent, as in a trie but without its memory. A search tries,
 * at each position, only the characters with which a member continues, and stops once no member has the prefix.
 */
export class KeystrokeSet {
  readonly #sorted: string[] = [];

  add(text: string): void {
    const index = this.#findFirstFrom(text);
    if (this.#sorted[index] !== text) this.#sorted.splice(index, 0, text);
  }

  delete(text: string): void {
    const index = this.#findFirstFrom(text);
    if (this.#sorted[index] === text) this.#sorted.splice(index, 1);
  }

  /** Never includes `text` itself. */
  findNeighbours(text: string): Set<string> {
    const found = new Set<string>();
    let start = 0;
    let end = this.#sorted.length;
    for (let position = 0; position <= text.length && start < end; position += 1) {
      // The members from `start` to `end` begin with `head`.
      const head = text.slice(0, position);
      const rest = text.slice(position);
      const afterOne = rest.slice(1);
      const swapped = rest.charAt(1) + rest.charAt(0) + rest.slice(2);
      const branches = this.#listBranches(position, start, end);
      end = start;
      for (const branch of branches) {
        const { character } = branch;
        if (character === rest.charAt(0)) {
          ({ start, end } = branch);
          continue;
        }
        const endings = [character + rest, character + afterOne];
        if (character === rest.charAt(1)) endings.push(afterOne, swapped);
        for (const ending of endings) {
          const candidate = head + ending;
          if (this.#sorted[this.#findFirstFrom(candidate, branch.start, branch.end)] === candidate)
            found.add(candidate);
        }
      }
    }
    found.delete(text);
    return found;
  }

  /** Divides members with a common prefix by their next character, which is empty for the prefix itself. */
  #listBranches(
    position: number,
    from: number,
    to: number,
  ): { character: string; start: number; end: number }[] {
    const branches = [];
    for (let start = from; start < to;) {
      const character = this.#sorted[start]!.charAt(position);
      const end = this.#bisect(start, to, (member) => member.charAt(position) <= character);
      branches.push({ character, start, end });
      start = end;
    }
    return branches;
  }

  #findFirstFrom(text: string, from = 0, to = this.#sorted.length): number {
    return this.#bisect(from, to, (member) => member < text);
  }

  /** The index of the first member in the range for which `isBefore` is false. */
  #bisect(from: number, to: number, isBefore: (member: string) => boolean): number {
    let low = from;
    let high = to;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (isBefore(this.#sorted[middle]!)) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
