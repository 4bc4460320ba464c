/** Directories of the company that the gateway reads by itself, and how each of them is. */
import { decodeEvent } from '#domain/kernel/decider.ts';
import {
  DIRECTORIES_STREAM,
  type DirectoriesEvent,
  type Directory,
  directoriesDecider,
  directoryNamed,
} from '#domain/users/directories.ts';
import { type Projection, type RecordedEvent, refill } from './recorded-event.ts';

export class DirectoriesProjection implements Projection<ReadonlyMap<string, Directory>> {
  readonly #directories = new Map<string, Directory>();

  apply(event: RecordedEvent): void {
    if (event.stream !== DIRECTORIES_STREAM) return;
    const change = decodeEvent<DirectoriesEvent>(directoriesDecider, event);
    refill(this.#directories, directoriesDecider.evolve(this.#directories, change));
  }

  save(): ReadonlyMap<string, Directory> {
    return this.#directories;
  }

  restore(saved: ReadonlyMap<string, Directory>): void {
    refill(this.#directories, saved);
  }

  named(name: string): Directory | null {
    return directoryNamed(this.#directories, name);
  }

  all(): Directory[] {
    return [...this.#directories.values()];
  }
}
