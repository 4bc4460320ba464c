/** Directories of the company that the gateway reads by itself, and how each of them is. */

import {
  DIRECTORIES_STREAM,
  type Directory,
  directoriesDecider,
  directoryNamed,
} from '#domain/users/directories.ts';
import { StreamProjection } from './folds.ts';

export class DirectoriesProjection extends StreamProjection<ReadonlyMap<string, Directory>> {
  constructor() {
    super(DIRECTORIES_STREAM, directoriesDecider);
  }

  named(name: string): Directory | null {
    return directoryNamed(this.state, name);
  }

  all(): Directory[] {
    return [...this.state.values()];
  }
}
