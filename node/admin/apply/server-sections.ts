/**
 * Key servers, the SMS provider and time-stamp servers in the `sealgate apply` file.
 *
 * Passwords are kept in separate files. The gateway never returns one, so they cannot be compared: a password is read only for a user
 * who is new on that server.
 */

import { readFileSync } from 'node:fs';
import { z } from 'zod';
import {
  canKeepSecret,
  needsSecret,
  smsSetting,
  smsSettingsSchema,
} from '#domain/partners/sms/sms-settings.ts';
import { timeStampDecider } from '#domain/pki/certificates/time-stamp-servers.ts';
import { type KeySearch, keySearchSchema, keySearchSetting } from '#domain/pki/partners/key-search.ts';
import type { Api } from '#node/admin/client/api.ts';
import { refusal } from '#node/admin/server/api/service-deps.ts';
import { readCertificateFile } from '#node/formats/crypto/key-file.ts';
import { diff, isMapping, merge } from './diff.ts';
import { readPassword, readReferencedFile } from './referenced-files.ts';
import {
  inputSchema,
  namesToPrune,
  type Path,
  type PlanContext,
  parseEntries,
  rejectLostEntries,
  type Section,
  type Step,
  validate,
} from './section.ts';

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

export const smsSection: Section = {
  name: 'sms',
  fetchCurrent: async (api) => (await api.sms.settings.query()).settings,
  async plan(input, context) {
    const { api } = context;
    const path = ['sms'];
    const { settings: current, hasSecret } = await api.sms.settings.query();
    const { passwordFile, ...fields } = isMapping(input) ? input : {};
    // The provider is replaced as a whole, because its fields depend on its kind.
    const settings = validate(
      context,
      path,
      smsSettingsSchema,
      isMapping(input) ? { ...current, ...fields } : input,
    );
    const lines = settings ? diff(current, settings) : [];
    if (!settings || lines.length === 0) return [];
    const { provider } = settings;
    context.plannedState.hasSmsProvider = Boolean(provider);
    const decision = smsSetting.decide({ value: { settings, secret: '' }, at: 0 }, smsSetting.initialState);
    if (decision.kind === 'refused')
      context.reportProblem([...path, 'provider'], refusal(decision.refusal).message);
    const isStored = hasSecret && canKeepSecret(current.provider, provider) && passwordFile === undefined;
    const secret =
      provider && needsSecret(provider) && !isStored ? readPassword(context, path, passwordFile) : undefined;
    return [{ sign: '~', path, lines, run: (reason) => api.sms.set.mutate({ settings, secret, reason }) }];
  },
};

const TIME_STAMP_SECTION = 'timeStampServers';
const timeStampServerSchema = z.strictObject({
  user: inputSchema('timeStamps.set', 'user'),
  passwordFile: z.string().optional(),
  policy: inputSchema('timeStamps.set', 'policy'),
  /** The CA certificates that are trusted for time stamps; null for none. */
  trustedFile: z.string().nullable().optional(),
});
const fetchTimeStampServers = (api: Api) => api.timeStamps.servers.query();

function parseUrl(context: PlanContext, rawName: string, path: Path): string | null {
  const url = URL.parse(rawName);
  if (url && /^https?:$/.test(url.protocol) && !url.username && !url.password) return url.href;
  context.reportProblem(path, 'the URL must begin with https:// or http://, and must not contain a password');
  return null;
}

function readTrustedFile(file: string): { base64: string; fingerprints: string[] } {
  const bytes = readFileSync(file);
  const fingerprints = readCertificateFile(bytes).map(({ sha256 }) => sha256);
  if (fingerprints.length === 0) throw new Error(`${file} contains no certificate`);
  return { base64: bytes.toString('base64'), fingerprints };
}

type TimeStampServerRow = Awaited<ReturnType<typeof fetchTimeStampServers>>[number];

const toComparableServer = (server: TimeStampServerRow | undefined) => ({
  user: server?.user ?? null,
  policy: server?.policy ?? null,
  trusted: server?.trusted.map(({ fingerprint }) => fingerprint) ?? [],
});

/** Why the gateway would reject the server, or null. */
function findTimeStampProblem(
  server: { url: string; policy: string | null; trusted: readonly string[] },
  knownUrls: readonly string[],
): string | null {
  const servers = knownUrls.map((url) => ({ url, user: null, policy: null, trusted: [] }));
  const command = { type: 'SetTimeStampServer', ...server, user: null, at: 0 } as const;
  const decision = timeStampDecider.decide(command, { servers, version: 0 });
  if (decision.kind !== 'refused') return null;
  return decision.refusal === 'too-many'
    ? refusal('too-many').message
    : 'policy must be an OID, and trustedFile may contain at most ten certificates';
}

export const timeStampServersSection: Section = {
  name: TIME_STAMP_SECTION,
  fetchCurrent: async (api) =>
    Object.fromEntries(
      (await fetchTimeStampServers(api)).map(({ url, user, policy }) => [url, { user, policy }]),
    ),
  async plan(input, context) {
    const { api } = context;
    const existing = await fetchTimeStampServers(api);
    const parseName = (rawName: string, path: Path) => parseUrl(context, rawName, path);
    const entries = parseEntries(context, TIME_STAMP_SECTION, input, parseName, timeStampServerSchema);
    const steps: Step[] = [];
    const knownUrls = existing.map(({ url }) => url);
    for (const [url, { path, desired }] of entries) {
      if (!desired) continue;
      const existingServer = existing.find((server) => server.url === url);
      const current = toComparableServer(existingServer);
      const { user = current.user, policy = current.policy, trustedFile } = desired;
      const file =
        typeof trustedFile === 'string'
          ? readReferencedFile(context, [...path, 'trustedFile'], trustedFile, readTrustedFile)
          : trustedFile;
      const after = {
        user,
        policy,
        trusted: file === undefined ? current.trusted : (file?.fingerprints ?? []),
      };
      const lines = diff(current, after);
      if (existingServer && lines.length === 0) continue;
      const problem = findTimeStampProblem({ url, ...after }, knownUrls);
      if (problem !== null) context.reportProblem(path, problem);
      if (!existingServer) knownUrls.push(url);
      const password =
        user === null || user === current.user
          ? undefined
          : readPassword(context, path, desired.passwordFile);
      const request = { url, user, password, policy, trusted: file && { base64: file.base64 } };
      const run = (reason: string) => api.timeStamps.set.mutate({ ...request, reason });
      steps.push({ sign: existingServer ? '~' : '+', path, lines, run });
    }
    const urls = existing.map(({ url }) => url);
    for (const url of namesToPrune(context, TIME_STAMP_SECTION, urls, entries)) {
      const run = (reason: string) => api.timeStamps.remove.mutate({ url, reason });
      steps.push({ sign: '-', path: [TIME_STAMP_SECTION, url], lines: [], run });
    }
    return steps;
  },
};
