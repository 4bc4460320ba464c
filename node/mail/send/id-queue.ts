/** A FIFO queue of ids with constant-time removal. */

export class IdQueue {
  #ids: string[] = [];
  #head = 0;

  get length(): number {
    return this.#ids.length - this.#head;
  }

  push(id: string): void {
    this.#ids.push(id);
  }

  next(): string | undefined {
    const id = this.#ids[this.#head++];
    if (this.#head >= this.#ids.length) {
      this.#ids = [];
      this.#head = 0;
    }
    return id;
  }
}
