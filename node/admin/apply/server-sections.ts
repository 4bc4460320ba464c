/**
 * Key servers and time-stamp servers in the file of `sealgate apply`.
 *
 * A password stands in a file of its own. The gateway does not give one out, so it cannot be compared: it is read only for a user
 * that is new at this server.
 */
import { readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { z } from 'zod';
import { timeStampDecider } from '#domain/pki/certificates/time-stamp-servers.ts';
import { type KeySearch, keySearchDecider, keySearchSchema } from '#domain/pki/partners/key-search.ts';
import type { KeySearchState } from '#node/admin/features/pki/key-search/key-search-service.ts';
import type { TimeStampServerRow } from '#node/admin/features/pki/time-stamps/time-stamps-service.ts';
import { refusal } from '#node/admin/server/api/service-deps.ts';
import { certificatesInFile } from '#node/formats/crypto/certificate-file.ts';
import { readPasswordFile } from '#node/platform/config/read-text-file.ts';
import { difference, isMapping, overlaid } from './difference.ts';
import {
  checked,
  entriesOf,
  fieldOf,
  type Gateway,
  type Path,
  type Planning,
  refuseLoss,
  type Section,
  type Step,
  surplus,
} from './section.ts';

/** Undefined: the problem is told. */
function fromFile<T>(
  planning: Planning,
  path: Path,
  name: unknown,
  read: (file: string) => T,
): T | undefined {
  try {
    if (typeof name === 'string') return read(resolve(planning.folder, name));
    planning.problem(path, 'is missing: the name of a file that holds the password of this user');
  } catch (error) {
    const { code, message } = error as Error & { code?: string };
    planning.problem(path, code === 'ENOENT' ? `there is no file ${name}` : message);
  }
  return undefined;
}

function passwordIn(planning: Planning, path: Path, name: unknown): string | undefined {
  const password = fromFile(planning, [...path, 'passwordFile'], name, readPasswordFile);
  if (password === '') planning.problem([...path, 'passwordFile'], `${name} is empty`);
  return password;
}

const searchOf = async (gateway: Gateway): Promise<KeySearch> =>
  (await gateway.query<KeySearchState>('keySearch.state')).search;

/** As the gateway's schema has its sources: an empty password is the one from before. */
function withoutPasswordFiles(planning: Planning, given: unknown, files: Map<number, unknown>): unknown {
  if (!isMapping(given) || !Array.isArray(given.sources)) return given;
  const sources = given.sources.map((source: unknown, index) => {
    if (!isMapping(source) || !isMapping(source.user)) return source;
    const { passwordFile, ...user } = source.user;
    if ('password' in user)
      planning.problem(
        ['keyServers', 'sources', index, 'user', 'password'],
        'put it into a file of its own, and name that as passwordFile',
      );
    files.set(index, passwordFile);
    return { ...source, user: { ...user, password: '' } };
  });
  return { ...given, sources };
}

export const keyServersSection: Section = {
  name: 'keyServers',
  async present(gateway) {
    const search = await searchOf(gateway);
    const sources = search.sources.map((one) =>
      one.kind === 'ldap' && one.user ? { ...one, user: { dn: one.user.dn } } : one,
    );
    return { ...search, sources };
  },
  async plan(given, planning) {
    const { gateway } = planning;
    const path = ['keyServers'];
    const present = await searchOf(gateway);
    const files = new Map<number, unknown>();
    const wanted = checked(
      planning,
      path,
      keySearchSchema,
      overlaid(present, withoutPasswordFiles(planning, given, files)),
    );
    const lines = wanted ? difference(present, wanted) : [];
    if (!wanted || lines.length === 0) return [];
    refuseLoss(planning, [...path, 'sources'], present.sources, wanted.sources);
    const decision = keySearchDecider.decide({ type: 'SetKeySearch', search: wanted, at: 0 }, present);
    if (decision.kind === 'refused')
      planning.problem([...path, 'sources'], refusal(decision.refusal).message);
    const sources = wanted.sources.map((source, index) => {
      if (source.kind !== 'ldap' || source.user === null) return source;
      const { dn } = source.user;
      const before = present.sources.find(({ name }) => name === source.name);
      if (before?.kind === 'ldap' && before.server === source.server && before.user?.dn === dn) return source;
      return {
        ...source,
        user: { dn, password: passwordIn(planning, [...path, 'sources', index, 'user'], files.get(index)) },
      };
    });
    const run = (reason: string) =>
      gateway.change('keySearch.set', { search: { ...wanted, sources }, reason });
    return [{ sign: '~', path, lines, run }];
  },
};

const SECTION = 'timeStampServers';
const stampSchema = z.strictObject({
  user: fieldOf<string | null | undefined>('timeStamps.set', 'user'),
  passwordFile: z.string().optional(),
  policy: fieldOf<string | null | undefined>('timeStamps.set', 'policy'),
  /** Certificates of the authorities whose stamps count; null: none. */
  trustedFile: z.string().nullable().optional(),
});
const stampServersOf = (gateway: Gateway) => gateway.query<TimeStampServerRow[]>('timeStamps.servers');

function urlOf(planning: Planning, written: string, path: Path): string | null {
  const url = URL.parse(written);
  if (url && /^https?:$/.test(url.protocol) && !url.username && !url.password) return url.href;
  planning.problem(path, 'the address must begin with https:// or http://, and hold no password');
  return null;
}

function trustedIn(file: string): { base64: string; fingerprints: string[] } {
  const octets = readFileSync(file);
  const fingerprints = certificatesInFile(octets).map(({ sha256 }) => sha256);
  if (fingerprints.length === 0) throw new Error(`${file} contains no certificate`);
  return { base64: octets.toString('base64'), fingerprints };
}

export const timeStampServersSection: Section = {
  name: SECTION,
  present: async (gateway) =>
    Object.fromEntries(
      (await stampServersOf(gateway)).map(({ url, user, policy }) => [url, { user, policy }]),
    ),
  async plan(given, planning) {
    const { gateway } = planning;
    const all = await stampServersOf(gateway);
    const entries = entriesOf(planning, given, {
      section: SECTION,
      nameOf: (url, path) => urlOf(planning, url, path),
      schema: stampSchema,
    });
    const steps: Step[] = [];
    const none = { user: null, policy: null, trusted: [] };
    const servers = all.map(({ url }) => ({ url, ...none }));
    for (const [url, { path, wanted }] of entries) {
      if (!wanted) continue;
      const row = all.find((one) => one.url === url);
      const present = {
        user: row?.user ?? null,
        policy: row?.policy ?? null,
        trusted: row?.trusted.map((one) => one.fingerprint) ?? [],
      };
      const { user = present.user, policy = present.policy, trustedFile } = wanted;
      const file =
        typeof trustedFile === 'string'
          ? fromFile(planning, [...path, 'trustedFile'], trustedFile, trustedIn)
          : trustedFile;
      const after = {
        user,
        policy,
        trusted: file === undefined ? present.trusted : (file?.fingerprints ?? []),
      };
      const lines = difference(present, after);
      if (row && lines.length === 0) continue;
      const decision = timeStampDecider.decide(
        { type: 'SetTimeStampServer', url, ...after, user: null, at: 0 },
        { servers, version: 0 },
      );
      if (decision.kind === 'refused')
        planning.problem(
          path,
          decision.refusal === 'too-many'
            ? refusal('too-many').message
            : 'policy must be numbers with dots, and trustedFile hold ten certificates at most',
        );
      if (!row) servers.push({ url, ...none });
      const password =
        user === null || user === present.user ? undefined : passwordIn(planning, path, wanted.passwordFile);
      const input = { url, user, password, policy, trusted: file && { base64: file.base64 } };
      steps.push({
        sign: row ? '~' : '+',
        path,
        lines,
        run: (reason) => gateway.change('timeStamps.set', { ...input, reason }),
      });
    }
    for (const url of surplus(
      planning,
      SECTION,
      all.map((one) => one.url),
      entries,
    ))
      steps.push({
        sign: '-',
        path: [SECTION, url],
        lines: [],
        run: (reason) => gateway.change('timeStamps.remove', { url, reason }),
      });
    return steps;
  },
};
