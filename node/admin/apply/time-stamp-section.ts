/**
 * Time-stamp servers in the `sealgate apply` file.
 *
 * The gateway never returns a password, so passwords cannot be compared: one is read from its file only for a user who is new on
 * that server.
 */

import { readFileSync } from 'node:fs';
import { z } from 'zod';
import { timeStampDecider } from '#domain/pki/certificates/time-stamp-servers.ts';
import type { Api } from '#node/admin/client/api.ts';
import { refusal } from '#node/admin/server/api/decider-refusals.ts';
import { readCertificateFile } from '#node/formats/crypto/key-file.ts';
import { diff } from './diff.ts';
import { readPassword, readReferencedFile } from './referenced-files.ts';
import {
  inputSchema,
  namesToPrune,
  type Path,
  type PlanContext,
  parseEntries,
  type Section,
  type Step,
} from './section.ts';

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

/** Passes on undefined, which keeps the trusted CAs, and null, which removes them. */
const readTrustedCas = (context: PlanContext, path: Path, file: string | null | undefined) =>
  typeof file === 'string'
    ? readReferencedFile(context, [...path, 'trustedFile'], file, readTrustedFile)
    : file;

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
      const file = readTrustedCas(context, path, trustedFile);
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
