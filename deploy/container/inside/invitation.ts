/**
 * Builds a cluster of containers with one shell pipe per new member: `invite` on a gateway, `join` in the waiting
 * container.
 *
 * An invitation holds a join token and, for a gateway, the inviter's settings: a member delivers other members'
 * messages, so it needs their routes from the start. `sealgate.yaml` is renamed into place last, because the container
 * waits for that file.
 */
import { spawnSync } from 'node:child_process';
import { existsSync, renameSync } from 'node:fs';
import { text } from 'node:stream/consumers';
import { parseDocument, stringify } from 'yaml';
import { z } from 'zod';
import { readClusterFile } from '#node/cluster/membership/cluster-file.ts';
import { loadSettings, readSettingsText } from '#node/platform/config/load-settings.ts';
import { settingsSchema } from '#node/platform/config/settings.ts';
import { listPaths } from '#node/platform/config/settings-files.ts';
import { SETTINGS_FILE } from '#node/platform/config/settings-path.ts';
import { syncFolder } from '#node/platform/files/atomic/sync-folder.ts';
import { writeDurable } from '#node/platform/files/write-durable.ts';
import {
  ContainerError,
  containerLayout,
  findWitness,
  getJoinRole,
  hasSettings,
  memberSettings,
  type Role,
  VOLUME,
} from './volume.ts';

const DRAFT_SETTINGS_FILE = `${SETTINGS_FILE}.joining`;

const invitationSchema = z.object({
  role: z.enum(['gateway', 'witness']),
  address: z.string(),
  token: z.string(),
  settings: z.string(),
});
type Invitation = z.infer<typeof invitationSchema>;

/** Runs the CLI and returns its output. On failure, throws an error with that output. */
function runCli(args: readonly string[], input = ''): string {
  const { status, stdout, stderr } = spawnSync('sealgate', args, { input, encoding: 'utf8' });
  if (status !== 0) throw new ContainerError(`${stdout}${stderr}`.trim());
  return stdout;
}

/** The first invitation initialises a cluster on this gateway. */
export async function invite(role: Role): Promise<number> {
  const { tryOut: isDemo, cluster } = loadSettings(SETTINGS_FILE, undefined);
  if (isDemo)
    throw new ContainerError(
      'This gateway is in demo mode and delivers no mail. Finish the setup in the admin UI first.',
    );
  if (readClusterFile(containerLayout()) === null) {
    const etcdOptions = cluster.external ? ['--external'] : [];
    runCli(['cluster', 'init', ...etcdOptions, '--reason', `a ${role} is invited`]);
  }
  const request = ['--role', role === 'witness' ? role : 'auto', '--reason', `a ${role} is invited`];
  const { address, token } = JSON.parse(runCli(['cluster', 'token', ...request, '--json'])) as Invitation;
  // A witness gets no mail settings. etcd's heartbeat and quota must be the same on all voting members.
  const { heartbeatMs, quotaBytes } = cluster.etcd;
  const settings =
    role === 'witness'
      ? stringify({ cluster: { etcd: { heartbeatMs, quotaBytes } } })
      : readSettingsText(SETTINGS_FILE, SETTINGS_FILE).text;
  console.log(JSON.stringify({ role, address, token, settings } satisfies Invitation));
  return 0;
}

function parseInvitation(json: string): Invitation {
  try {
    return invitationSchema.parse(JSON.parse(json));
  } catch {
    throw new ContainerError(
      'There is no invitation on standard input: sealgate-container invite prints one.',
    );
  }
}

/** Throws if the settings refer to a file that does not exist in this container. */
function writeDraft({ settings }: Invitation): void {
  const { node, data, cluster } = memberSettings();
  const document = parseDocument(settings);
  document.set('node', node);
  document.set('data', data);
  document.setIn(['cluster', 'peer'], cluster.peer);
  for (const [key, value] of Object.entries(cluster.etcd)) document.setIn(['cluster', 'etcd', key], value);
  if (document.hasIn(['cluster', 'site'])) document.deleteIn(['cluster', 'site']);
  writeDurable(DRAFT_SETTINGS_FILE, String(document));
  const missing = listPaths(settingsSchema, loadSettings(DRAFT_SETTINGS_FILE, undefined))
    .filter(({ keyPath, path }) => keyPath[0] !== 'data' && !existsSync(path))
    .map(({ keyPath, path }) => `\n  ${path} (${keyPath.join('.')})`);
  if (missing.length > 0)
    throw new ContainerError(
      `The settings refer to files that are missing here. Copy them in, then join again:${missing.join('')}`,
    );
}

export async function acceptInvitation(): Promise<number> {
  const invitation = parseInvitation(await text(process.stdin));
  const { role, address, token } = invitation;
  if (role !== getJoinRole())
    throw new ContainerError(
      `The invitation is for a ${role}, and this container does not have SEALGATE_JOINS_AS=${role}.`,
    );
  const args = [role === 'witness' ? role : 'cluster', 'join', address, '--token-file', '-'];
  if (hasSettings()) {
    if (!findWitness(containerLayout()))
      throw new ContainerError(
        'This volume already belongs to a gateway. To join, start with an empty volume.',
      );
    runCli(args, token);
    console.log('The witness has new certificates.');
    return 0;
  }
  // If both exist, an earlier join was interrupted just before its last step.
  if (readClusterFile(containerLayout()) === null || !existsSync(DRAFT_SETTINGS_FILE)) {
    writeDraft(invitation);
    runCli([...args, '--config', DRAFT_SETTINGS_FILE], token);
  }
  renameSync(DRAFT_SETTINGS_FILE, SETTINGS_FILE);
  syncFolder(VOLUME);
  console.log(`The ${role} has joined and is starting. To check it, run on a gateway: sealgate cluster`);
  return 0;
}
