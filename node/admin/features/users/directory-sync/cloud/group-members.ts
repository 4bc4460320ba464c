/** Reads the members of a cloud directory's groups, level by level. */

import type { CloudGroup, CloudUser } from './cloud-entries.ts';

/** A direct member of a group. */
export interface Member {
  readonly id: string;
  readonly isGroup: boolean;
  /** Set if it may be a contact or an external member, whom the list of users does not contain. */
  readonly address?: string | undefined;
}

/** Adds the members to `listed`, and the groups nested in them that a filter left out, whose members would be lost. */
export async function withMembers(
  listed: readonly Omit<CloudGroup, 'members'>[],
  readMembers: (ids: readonly string[]) => Promise<readonly (readonly Member[])[]>,
): Promise<{ groups: CloudGroup[]; externalMembers: CloudUser[] }> {
  const groups: CloudGroup[] = [];
  const externalMembers = new Map<string, CloudUser>();
  const seen = new Set(listed.map(({ id }) => id));
  for (let level = listed; level.length > 0;) {
    const memberLists = await readMembers(level.map(({ id }) => id));
    const nested: Omit<CloudGroup, 'members'>[] = [];
    for (const [index, group] of level.entries()) {
      const members = memberLists[index] ?? [];
      groups.push({ ...group, members: members.map(({ id }) => id) });
      for (const { id, isGroup, address } of members) {
        if (isGroup && !seen.has(id)) nested.push({ id, name: null, addresses: [] });
        if (isGroup) seen.add(id);
        else if (address && !externalMembers.has(id))
          externalMembers.set(id, { id, name: '', addresses: [address], state: 'external', attributes: {} });
      }
    }
    level = nested;
  }
  return { groups, externalMembers: [...externalMembers.values()] };
}
