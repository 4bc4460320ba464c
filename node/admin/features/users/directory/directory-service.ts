/** The directory of people and the number of seats, from the read models; changes by their deciders. */

import type { DirectoryNames, PersonFacts } from '#domain/policy/facts.ts';
import { peopleListDecider, peopleListStream } from '#domain/users/people-list.ts';
import { SEATS_STREAM, type Seats, seatsDecider } from '#domain/users/seats.ts';
import { addressOf } from '#node/admin/features/users/users/parse-address.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { perform, type ServiceDeps } from '#node/admin/server/api/service-deps.ts';
import type { DirectoryCache } from '#node/mail/protect/directory/directory-cache.ts';
import type { FetchPort } from '#node/platform/fetch/port.ts';
import type {
  CertificatesRequest,
  ImportedListRow,
  ImportPreview,
  ImportRequest,
} from './directory-types.ts';
import { planImport } from './plan-import.ts';
import { type ReadFile, readServer, type ServerRequest } from './read-server.ts';
import { type PersonView, userView } from './user-view.ts';
import { previewCertificates, writeCertificates } from './write-certificates.ts';

const endsRules = (rules: readonly string[]): AdminRefusal =>
  new AdminRefusal(
    'not-allowed',
    `These rules would no longer match any user. Review the preview and confirm it. ${rules.join('; ')}`,
  );

export type DirectoryService = ReturnType<typeof directoryService>;

export function directoryService(
  deps: ServiceDeps & {
    readonly fetch: Pick<FetchPort, 'searchDirectory' | 'changeDirectory'>;
    readonly people: DirectoryCache;
  },
) {
  const { directory, people, reach } = deps.models;
  // What a directory answered when it was asked is not in the log: the past has the imported lists only.
  const query: DirectoryCache = deps.past
    ? {
        ask: async () => {},
        factsByDirectory: () => [],
        about: (address) => directory.about(reach.namesOf(address)),
      }
    : deps.people;
  return {
    async lists(): Promise<{
      readonly lists: readonly ImportedListRow[];
      readonly circles: readonly (readonly string[])[];
    }> {
      const lists = directory.lists().map(({ name, state, entries, atMs, by }) => {
        return { name, kind: state.kind ?? 'people', size: entries.size, atMs, by };
      });
      return { lists, circles: directory.cycles() };
    },
    names: async (): Promise<DirectoryNames> => directory.names(),
    /** As the rules see it. */
    about: async ({ address }: { address: string }): Promise<PersonFacts> => query.about(addressOf(address)),
    /** The same, with where it is from. Directories that are asked when a mail needs them are asked now. */
    async person({ address: written }: { address: string }): Promise<PersonView> {
      const address = addressOf(written);
      await query.ask([address]);
      const names = reach.namesOf(address);
      return userView(deps.models, names, query.about(address), query.factsByDirectory(address));
    },
    /** What a directory server has now, as a file to be previewed and imported. Changes nothing here. */
    read(request: ServerRequest): Promise<ReadFile> {
      // As for a file: an attribute that somebody has is wanted again.
      const columns = [...request.columns, ...Object.keys(directory.names().attributes)];
      return readServer(deps.fetch, { ...request, columns }, directory);
    },
    preview: async (request: ImportRequest): Promise<ImportPreview> =>
      planImport(deps.models, request).preview,
    /** `confirmed`: the operator has seen why it must be confirmed. */
    async import(request: ImportRequest & { confirmed: boolean }, by: Actor): Promise<ImportPreview> {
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
    async remove({ list }: { list: string }, by: Actor) {
      const command = { type: 'RemovePeopleList' as const, at: by.atMs };
      await perform(deps, peopleListDecider, peopleListStream(list), command, by);
    },
    /** Certificates of our people that the directory lacks; changes nothing. */
    certificates: (request: CertificatesRequest) => previewCertificates(deps, request, Date.now()),
    writeCertificates: writeCertificates.bind(null, deps),
    seats: async (): Promise<Seats> => people.seats(),
    async limitSeats({ limit }: { limit: number | null }, by: Actor) {
      const command = { type: 'ChooseSeatLimit' as const, limit, at: by.atMs };
      await perform(deps, seatsDecider, SEATS_STREAM, command, by);
    },
  };
}
