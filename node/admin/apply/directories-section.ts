/**
 * Connected directories in the `sealgate apply` file. Their first synchronisation still needs an operator's confirmation.
 *
 * The gateway never returns a password or secret, so its file is read only when the connection or the expiry date changes.
 */

import { z } from 'zod';
import { type DirectorySettings, directoryKey, directorySchema } from '#domain/users/directories.ts';
import type { Api } from '#node/admin/client/api.ts';
import { diff, isMapping, type Mapping, merge } from './diff.ts';
import { readPassword } from './referenced-files.ts';
import {
  namesToPrune,
  type Path,
  type PlanContext,
  parseEntries,
  type Section,
  type Step,
  validate,
} from './section.ts';

const SECTION = 'directories';

const fetchDirectories = async (api: Api): Promise<DirectorySettings[]> =>
  (await api.directories.list.query()).map(({ settings }) => settings);

function toExportFormat({ name, user, cloud, ...settings }: DirectorySettings): Mapping {
  const { secret, ...connection } = cloud ?? {};
  return { ...(cloud && { cloud: connection }), ...settings, user: user && { dn: user.dn } };
}

/** Replaces `passwordFile` or `secretFile` with an empty value, which means the stored one. */
function extractSecretFile(context: PlanContext, path: Path, input: unknown, field: 'password' | 'secret') {
  if (!isMapping(input)) return { value: input, file: undefined };
  const { [`${field}File`]: file, ...rest } = input;
  if (field in rest)
    context.reportProblem([...path, field], `put it in a separate file, and name that file as ${field}File`);
  return { value: { ...rest, [field]: '' }, file };
}

const connectionKey = ({ servers, follow, startTls, authority, user, cloud }: DirectorySettings): string =>
  JSON.stringify([
    servers,
    follow,
    startTls,
    authority,
    user?.dn,
    cloud?.provider,
    cloud?.signInUrl,
    cloud?.apiUrl,
    cloud?.provider === 'entra' && [cloud.tenant, cloud.clientId],
  ]);

function planDirectory(
  context: PlanContext,
  path: Path,
  name: string,
  input: Mapping,
  current: DirectorySettings | undefined,
): Step[] {
  const user = extractSecretFile(context, [...path, 'user'], input.user, 'password');
  const cloud = extractSecretFile(context, [...path, 'cloud'], input.cloud, 'secret');
  const overrides = {
    ...input,
    name: current?.name ?? name,
    ...(user.value !== undefined && { user: user.value }),
    ...(cloud.value !== undefined && { cloud: cloud.value }),
  };
  const desired = validate(context, path, directorySchema, merge(current ?? {}, overrides));
  if (!desired) return [];
  const lines = diff(current ? toExportFormat(current) : {}, toExportFormat(desired));
  if (current && lines.length === 0) return [];
  const isNewConnection = !current || connectionKey(current) !== connectionKey(desired);
  const isRenewed = cloud.file !== undefined && current?.cloud?.expiresOn !== desired.cloud?.expiresOn;
  const settings = { ...desired };
  if (desired.user && isNewConnection)
    settings.user = { ...desired.user, password: readPassword(context, [...path, 'user'], user.file) ?? '' };
  if (desired.cloud && (isNewConnection || isRenewed)) {
    const secret = readPassword(context, [...path, 'cloud'], cloud.file, 'secret') ?? '';
    settings.cloud = { ...desired.cloud, secret };
  }
  const { api } = context;
  async function run(reason: string): Promise<string | undefined> {
    await api.directories.set.mutate({ settings, reason });
    const row = (await api.directories.list.query()).find(
      (directory) => directory.settings.name === settings.name,
    );
    return row?.isStarted ? undefined : 'not read until you confirm it: see sealgate directories preview';
  }
  return [{ sign: current ? '~' : '+', path, lines, run }];
}

export const directoriesSection: Section = {
  name: SECTION,
  fetchCurrent: async (api) =>
    Object.fromEntries(
      (await fetchDirectories(api)).map((settings) => [settings.name, toExportFormat(settings)]),
    ),
  async plan(input, context) {
    const { api } = context;
    const existing = new Map(
      (await fetchDirectories(api)).map((settings) => [directoryKey(settings.name), settings]),
    );
    const entries = parseEntries(context, SECTION, input, directoryKey, z.record(z.string(), z.unknown()));
    const steps = [...entries].flatMap(([key, { path, desired }]) =>
      desired ? planDirectory(context, path, String(path[1]), desired, existing.get(key)) : [],
    );
    for (const name of namesToPrune(context, SECTION, existing.keys(), entries)) {
      const run = (reason: string) => api.directories.remove.mutate({ name, reason });
      steps.push({ sign: '-', path: [SECTION, name], lines: [], run });
    }
    return steps;
  },
};
