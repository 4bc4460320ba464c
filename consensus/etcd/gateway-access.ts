/**
 * Access control in the managed etcd: an administrator for each voter and a least-privilege user for each gateway,
 * identified by the common name of the client certificate. No certificate is issued for etcd's `root`.
 *
 * etcd's write permission includes deletion, and before 3.5 a nested transaction bypasses it, so the log relies on its
 * hash chain and signatures for protection. All steps are idempotent.
 */
import {
  AUTH_ENABLE,
  type Permission,
  ROLE_ADD,
  ROLE_DELETE,
  ROLE_GRANT,
  USER_ADD,
  USER_DELETE,
  USER_GRANT_ROLE,
} from './auth-messages.ts';
import { EtcdRefusal } from './call-failure.ts';
import type { EtcdAdministration } from './etcd-administration.ts';

/** etcd's name for the superuser and its role. */
export const ROOT_USER = 'root';

/** Keys that all gateways write: the log with its payloads and checkpoints, the vault, claims, locks and used tokens. */
const SHARED_KEY_PREFIXES = ['events/', 'blob/', 'checkpoint/', 'vault/', 'spool/', 'lock/', 'token/'];
/** Keys that each gateway writes only for itself. */
const PER_NODE_KEY_PREFIXES = ['ack/', 'node/', 'alive/'];

/** `prefix` is the one given to EtcdQuorum, and `node` is the gateway's id. */
export function gatewayPermissions(prefix: string, node: string): Permission[] {
  return [
    { access: 'read', ...prefixRange(prefix) },
    { access: 'read-write', key: `${prefix}head` },
    ...SHARED_KEY_PREFIXES.map(
      (name): Permission => ({ access: 'read-write', ...prefixRange(prefix + name) }),
    ),
    ...PER_NODE_KEY_PREFIXES.map((name): Permission => ({ access: 'read-write', key: prefix + name + node })),
  ];
}

/** `0` is the character after `/`. */
const prefixRange = (path: string): { key: string; end: string } => ({
  key: path,
  end: `${path.slice(0, -1)}0`,
});

/** Each voter has its own superuser, so that access can be revoked when the gateway is removed. */
export const adminUserName = (node: string): string => `${ROOT_USER}-${node}`;

/**
 * Enables authentication, after which only certificates of known users are accepted. The caller's certificate must have
 * full rights, as root or as the administrator of `node`.
 */
export async function enableAuthentication(administration: EtcdAdministration, node?: string): Promise<void> {
  await ignoreIfExists(administration.change(ROLE_ADD, { name: ROOT_USER }));
  await ignoreIfExists(administration.change(USER_ADD, { name: ROOT_USER }));
  await administration.change(USER_GRANT_ROLE, { user: ROOT_USER, role: ROOT_USER });
  if (node !== undefined) await grantAdministratorAccess(administration, node);
  await administration.change(AUTH_ENABLE, null);
}

/** `node` is also the common name of the gateway's client certificate. */
export async function grantGatewayAccess(
  administration: EtcdAdministration,
  prefix: string,
  node: string,
): Promise<void> {
  await ignoreIfExists(administration.change(ROLE_ADD, { name: node }));
  for (const permission of gatewayPermissions(prefix, node))
    await administration.change(ROLE_GRANT, { role: node, permission });
  await ignoreIfExists(administration.change(USER_ADD, { name: node }));
  await administration.change(USER_GRANT_ROLE, { user: node, role: node });
}

export async function grantAdministratorAccess(
  administration: EtcdAdministration,
  node: string,
): Promise<void> {
  const user = adminUserName(node);
  await ignoreIfExists(administration.change(USER_ADD, { name: user }));
  await administration.change(USER_GRANT_ROLE, { user, role: ROOT_USER });
}

export async function revokeGatewayAccess(administration: EtcdAdministration, node: string): Promise<void> {
  await ignoreRefusal('absent', administration.change(USER_DELETE, { name: adminUserName(node) }));
  await ignoreRefusal('absent', administration.change(USER_DELETE, { name: node }));
  await ignoreRefusal('absent', administration.change(ROLE_DELETE, { name: node }));
}

const ignoreIfExists = (call: Promise<unknown>): Promise<void> => ignoreRefusal('exists', call);

async function ignoreRefusal(reason: EtcdRefusal['reason'], call: Promise<unknown>): Promise<void> {
  try {
    await call;
  } catch (error) {
    if (!(error instanceof EtcdRefusal) || error.reason !== reason) throw error;
  }
}
