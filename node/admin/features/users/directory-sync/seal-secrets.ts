/** Encrypts the password or secret in a directory's settings. An empty one is replaced by the stored one. */

import { type CloudDirectory, resolveEndpoints } from '#domain/users/cloud-directory.ts';
import type { DirectorySettings } from '#domain/users/directories.ts';
import { AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { quotedText } from '#node/admin/server/api/refusal-text.ts';
import { sealPassword } from '#node/admin/server/api/server-passwords.ts';
import { throwRefusal } from '#node/admin/server/api/to-refusal.ts';
import { CloudFailure } from '#node/platform/oauth/cloud-response.ts';
import { checkSecret } from '#node/platform/oauth/credentials.ts';
import type { PublishingDeps } from './publishing.ts';

type SecretDeps = Pick<PublishingDeps, 'models' | 'keys'>;

export async function withSealedPassword(
  deps: SecretDeps,
  settings: DirectorySettings,
): Promise<DirectorySettings> {
  if (settings.cloud) return { ...settings, cloud: await withSealedSecret(deps, settings.cloud, settings) };
  if (settings.user === null) return settings;
  const { dn, password } = settings.user;
  const token =
    password === ''
      ? getStoredPassword(deps, settings)
      : await sealPassword(deps.keys, password).catch(throwRefusal);
  return { ...settings, user: { dn, password: token } };
}

/** A stored secret is reused only for the endpoints that it was entered for. */
async function withSealedSecret(
  { models, keys }: SecretDeps,
  cloud: CloudDirectory,
  { name, authority }: DirectorySettings,
) {
  if (cloud.secret !== '') {
    const expiresOn = readSecretExpiry(cloud);
    return { ...cloud, expiresOn, secret: await sealPassword(keys, cloud.secret).catch(throwRefusal) };
  }
  const stored = models.directories.find(name)?.settings;
  const endpointKey = (directory: CloudDirectory): string =>
    JSON.stringify([directory.provider, resolveEndpoints(directory)]);
  if (stored?.cloud && stored.authority === authority && endpointKey(stored.cloud) === endpointKey(cloud))
    return { ...cloud, secret: stored.cloud.secret };
  throw new AdminRefusal('malformed', 'directories.secretMissing');
}

/** A stored password is reused only for the servers and connection settings that it was entered for. */
function getStoredPassword(
  { models }: SecretDeps,
  { name, servers, follow, startTls, authority }: DirectorySettings,
): string {
  const stored = models.directories.find(name)?.settings;
  const hasSameTls = stored?.startTls === startTls && stored.authority === authority;
  const isSubset = (subset: readonly string[], superset: readonly string[]) =>
    subset.every((server) => superset.includes(server));
  if (stored?.user && hasSameTls && isSubset(servers, stored.servers) && isSubset(follow, stored.follow))
    return stored.user.password;
  throw new AdminRefusal('malformed', 'directories.passwordMissing');
}

function readSecretExpiry(cloud: CloudDirectory): string | null {
  try {
    return checkSecret(cloud.provider, cloud.secret) ?? cloud.expiresOn;
  } catch (error) {
    throw error instanceof CloudFailure ? new AdminRefusal('malformed', quotedText(error)) : error;
  }
}
