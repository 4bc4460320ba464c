/**
 * Key servers in the `sealgate apply` file.
 *
 * The gateway never returns a password, so passwords cannot be compared: one is read from its file only for a user who is new on
 * that server.
 */

import { type KeySearch, keySearchSchema, keySearchSetting } from '#domain/pki/partners/key-search.ts';
import type { Api } from '#node/admin/client/api.ts';
import { refusal } from '#node/admin/server/api/decider-refusals.ts';
import { diff, isMapping, merge } from './diff.ts';
import { readPassword } from './referenced-files.ts';
import { type PlanContext, rejectLostEntries, type Section, validate } from './section.ts';

const fetchKeySearch = async (api: Api): Promise<KeySearch> => (await api.keySearch.state.query()).search;

/**
 * Converts the sources to the gateway's schema, in which an empty password means the stored one. `files` has the
 * `passwordFile` of each source, by index.
 */
function extractPasswordFiles(
  context: PlanContext,
  input: unknown,
): { value: unknown; files: ReadonlyMap<number, unknown> } {
  const files = new Map<number, unknown>();
  if (!isMapping(input) || !Array.isArray(input.sources)) return { value: input, files };
  const sources = input.sources.map((source: unknown, index) => {
    if (!isMapping(source) || !isMapping(source.user)) return source;
    const { passwordFile, ...user } = source.user;
    if ('password' in user)
      context.reportProblem(
        ['keyServers', 'sources', index, 'user', 'password'],
        'put it in a separate file, and name that file as passwordFile',
      );
    files.set(index, passwordFile);
    return { ...source, user: { ...user, password: '' } };
  });
  return { value: { ...input, sources }, files };
}

export const keyServersSection: Section = {
  name: 'keyServers',
  async fetchCurrent(api) {
    const search = await fetchKeySearch(api);
    const sources = search.sources.map((source) =>
      source.kind === 'ldap' && source.user ? { ...source, user: { dn: source.user.dn } } : source,
    );
    return { ...search, sources };
  },
  async plan(input, context) {
    const { api } = context;
    const path = ['keyServers'];
    const current = await fetchKeySearch(api);
    const { value, files } = extractPasswordFiles(context, input);
    const merged = merge(current, value);
    const desired = validate(context, path, keySearchSchema, merged);
    const lines = desired ? diff(current, desired) : [];
    if (!desired || lines.length === 0) return [];
    rejectLostEntries(context, [...path, 'sources'], current.sources, desired.sources);
    const decision = keySearchSetting.decide({ value: desired, at: 0 }, current);
    if (decision.kind === 'refused')
      context.reportProblem([...path, 'sources'], refusal(decision.refusal).message);
    const sources = desired.sources.map((source, index) => {
      if (source.kind !== 'ldap' || source.user === null) return source;
      const { dn } = source.user;
      const before = current.sources.find(({ name }) => name === source.name);
      if (before?.kind === 'ldap' && before.server === source.server && before.user?.dn === dn) return source;
      const password = readPassword(context, [...path, 'sources', index, 'user'], files.get(index)) ?? '';
      return { ...source, user: { dn, password } };
    });
    const run = (reason: string) => api.keySearch.set.mutate({ search: { ...desired, sources }, reason });
    return [{ sign: '~', path, lines, run }];
  },
};
