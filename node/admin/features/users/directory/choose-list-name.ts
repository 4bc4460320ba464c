/** Chooses the list into which a file is imported. */

import { directoryKey } from '#domain/users/directories.ts';
import type { ListKind } from '#domain/users/user-list.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import type { DirectoryProjection } from '#projections/directory.ts';
import type { ReadModels } from '#projections/read-models.ts';

/** A connected directory and the lists that it writes. */
export interface Maintainer {
  readonly name: string;
  readonly isStarted: boolean;
  readonly peopleList: string;
  readonly groupsList: string;
}

export const listMaintainers = ({ directories }: Pick<ReadModels, 'directories'>): Maintainer[] =>
  directories.all().map(({ isStarted, settings: { name, peopleList, groupsList } }) => {
    return { name, isStarted, peopleList, groupsList };
  });

/** Never chooses a list that a synchronised directory maintains, since each would overwrite the other's data. */
export function chooseListName(
  directory: DirectoryProjection,
  maintainers: readonly Maintainer[],
  requestedName: string,
  kind: ListKind,
): string {
  if (requestedName === '') {
    const alternativeName = `${kind} of files`;
    const needsAlternative =
      directory.list(alternativeName)?.state.kind || findMaintainer(directory, maintainers, kind);
    return needsAlternative ? alternativeName : kind;
  }
  const maintainer = findMaintainer(directory, maintainers, requestedName);
  if (maintainer === null) return requestedName;
  throw new AdminRefusal('not-allowed', 'lists.maintainedByDirectory', {
    directory: maintainer,
    list: requestedName,
  });
}

/** The name of the directory that maintains the list. A directory without groups leaves its group list to files. */
function findMaintainer(
  directory: DirectoryProjection,
  maintainers: readonly Maintainer[],
  list: string,
): string | null {
  const isThisList = (name: string): boolean => name.toLowerCase() === list.toLowerCase();
  const stored = directory.list(list);
  const lastWriter = stored?.entries.size ? stored.directory : null;
  const maintainer = maintainers.find(({ isStarted, name, peopleList, groupsList }) =>
    lastWriter === directoryKey(name)
      ? isThisList(peopleList) || isThisList(groupsList)
      : isStarted && isThisList(peopleList),
  );
  return maintainer?.name ?? null;
}
