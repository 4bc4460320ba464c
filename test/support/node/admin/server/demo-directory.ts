/** The real user directory without a log, for admin API tests. */

import type { NewEvent } from '#consensus/event-log.ts';
import { encodeEvent } from '#domain/kernel/decider.ts';
import { peopleListDecider, peopleListStream } from '#domain/users/people-list.ts';
import { seatLimitSetting } from '#domain/users/seats.ts';
import type { DirectoryService } from '#node/admin/features/users/directory/directory-service.ts';
import { userView } from '#node/admin/features/users/directory/directory-service.ts';
import { importFile } from '#node/admin/features/users/directory/import-file.ts';
import { readRows } from '#node/admin/features/users/directory/read-list.ts';
import type { Actor } from '#node/admin/server/api/admin-request.ts';
import type { AdminServices } from '#node/admin/server/api/context.ts';
import { rowsOf } from '#node/admin/server/api/read-table.ts';
import { refusal } from '#node/admin/server/api/service-deps.ts';
import { DirectoryProjection } from '#projections/directory.ts';
import { ErasuresProjection } from '#projections/erasures.ts';
import { PeopleProjection } from '#projections/people.ts';
import { PolicyProjection } from '#projections/policy.ts';
import { DirectoriesProjection } from '#projections/single-streams.ts';

const STAFF = `Mail;Department;Groups
anna@example.org;Management;Board
bert@example.org;HR;HR team
carla@example.org;Sales;Sales team
`;

const NOBODY = { count: 0, first: [] };
const LACKING = {
  added: { count: 2, first: ['anna@example.org', 'bert@example.org'] },
  removed: NOBODY,
  absent: NOBODY,
  hidden: NOBODY,
  refused: NOBODY,
};

export function demoDirectory(
  done: (name: string, by: Actor) => void,
  logSettings: AdminServices['logSettings'],
): DirectoryService {
  const directory = new DirectoryProjection();
  const models = { directory, directories: new DirectoriesProjection(), policy: new PolicyProjection() };
  const record = (list: string, command: Parameters<typeof peopleListDecider.decide>[0]): void => {
    const before = directory.list(list)?.state ?? peopleListDecider.zero;
    const decision = peopleListDecider.decide(command, before);
    if (decision.kind === 'refused') throw refusal(decision.refusal);
    for (const event of decision.events) {
      const stored = { position: 1n, version: 1, atMs: command.at, actor: 'operator/admin', reason: '' };
      directory.apply({
        ...stored,
        stream: peopleListStream(list),
        ...encodeEvent(peopleListDecider, event),
      });
    }
  };
  const append = async (events: readonly NewEvent[]): Promise<void> => {
    for (const event of events) directory.apply({ ...event, position: 1n, version: 1 });
  };
  const deps = {
    models: {
      ...models,
      people: new PeopleProjection({ pseudonymsOf: () => [] }),
      erasures: new ErasuresProjection(),
    },
    ledger: { append, head: async () => ({ position: 1n }) },
    feed: { reached: async () => {} },
  } as never;
  const take: DirectoryService['import'] = async ({ confirmed, ...request }, by) => {
    const result = await importFile(deps, request, { by, confirmed });
    done('import people', by);
    return result;
  };
  record('people', {
    type: 'ImportPeopleList',
    ...{ list: 'people', kind: 'people', size: 3, version: 0, gone: [], losing: 0 },
    ...{ set: readRows(rowsOf(STAFF), [], directory).entries, confirmed: false, at: Date.now() },
  });
  return {
    lists: async () => ({
      lists: directory.lists().map(({ name, state, entries, atMs, by }) => ({
        name,
        kind: state.kind!,
        size: entries.size,
        atMs,
        by,
      })),
      circles: directory.cycles(),
    }),
    names: async () => directory.names(),
    about: async ({ address }) => directory.about([address]),
    person: async ({ address }) => userView(models, [address], directory.about([address]), []),
    read: async () => ({
      file: Buffer.from(`${STAFF}dora@example.org;Sales;Sales team\n`),
      notAsked: ['dc2.example.org'],
    }),
    preview: (request) => importFile(deps, request, null),
    import: take,
    async remove({ list }, by) {
      record(list, { type: 'RemovePeopleList', at: by.atMs });
      done('remove list', by);
    },
    certificates: async () => LACKING,
    async writeCertificates({ alsoSmime }, by) {
      done(`write certificates${alsoSmime ? ' for Outlook' : ''}`, by);
      return { ...LACKING, refused: { count: 1, first: ['bert@example.org: no right to write'] } };
    },
    seats: async () => ({ taken: 3, limit: await logSettings.get(seatLimitSetting) }),
  };
}
