/** The directory of people and the number of seats, from the read models; changes by their deciders. */
import { peopleListDecider, peopleListStream } from '#domain/users/people-list.ts';
import { SEATS_STREAM, seatsDecider } from '#domain/users/seats.ts';
import { addressOf } from '#node/admin/features/users/users/parse-address.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { AskedPeople } from '#node/mail/protect/directory/directory-cache.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import type { DirectoryService } from './directory-types.ts';
import { planImport } from './plan-import.ts';
import { readServer } from './read-server.ts';
import { userView } from './user-view.ts';
import { previewCertificates, writeCertificates } from './write-certificates.ts';

const endsRules = (rules: readonly string[]): AdminRefusal =>
  new AdminRefusal(
    'not-allowed',
    `Nobody would meet these rules any more. Look at the preview, and confirm it. ${rules.join('; ')}`,
  );

export function directoryService(
  deps: ServiceDeps & {
    readonly fetch: Pick<FetchPort, 'searchDirectory' | 'changeDirectory'>;
    readonly people: AskedPeople;
  },
): DirectoryService {
  const { directory, people, reach } = deps.models;
  // What a directory answered when it was asked is not in the log: the past has the imported lists only.
  const query: AskedPeople = deps.past
    ? { ask: async () => {}, saidOf: () => [], about: (address) => directory.about(reach.namesOf(address)) }
    : deps.people;
  return {
    async lists() {
      const lists = directory.lists().map(({ name, state, entries, atMs, by }) => {
        return { name, kind: state.kind ?? 'people', size: entries.size, atMs, by };
      });
      return { lists, circles: directory.circles() };
    },
    names: async () => directory.names(),
    about: async ({ address }) => query.about(addressOf(address)),
    async person({ address: written }) {
      const address = addressOf(written);
      await query.ask([address]);
      const names = reach.namesOf(address);
      return userView(deps.models, names, query.about(address), query.saidOf(address));
    },
    read(request) {
      // As for a file: an attribute that somebody has is wanted again.
      const columns = [...request.columns, ...Object.keys(directory.names().attributes)];
      return readServer(deps.fetch, { ...request, columns }, directory);
    },
    preview: async (request) => planImport(deps.models, request).preview,
    async import(request, by) {
      const { change, version, preview } = planImport(deps.models, request);
      if (preview.idleRules.length > 0 && !request.confirmed) throw endsRules(preview.idleRules);
      const { list, kind, size } = preview;
      const command = {
        type: 'ImportPeopleList' as const,
        ...{ list, kind, version, size },
        set: [...change.added, ...change.changed],
        gone: change.gone,
        losing: change.losing.length,
        confirmed: request.confirmed,
        at: by.atMs,
      };
      await perform(deps, peopleListDecider, peopleListStream(list), command, by);
      return preview;
    },
    async remove({ list }, by) {
      const command = { type: 'RemovePeopleList' as const, at: by.atMs };
      await perform(deps, peopleListDecider, peopleListStream(list), command, by);
    },
    certificates: (request) => previewCertificates(deps, request, Date.now()),
    writeCertificates: (request, by) => writeCertificates(deps, request, by),
    seats: async () => people.seats(),
    async limitSeats({ limit }, by) {
      const command = { type: 'ChooseSeatLimit' as const, limit, at: by.atMs };
      await perform(deps, seatsDecider, SEATS_STREAM, command, by);
    },
  };
}
