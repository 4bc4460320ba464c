/** Maps an identity provider's user to an operator by issuer and subject, never by name or email address. */
import { randomBytes } from 'node:crypto';
import { credentialsDecider, credentialsStream, type Identity } from '#domain/admin/operators/credentials.ts';
import { isRole } from '#domain/admin/operators/role.ts';
import type { Provider } from '#domain/admin/operators/sign-in-settings.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { claimValues, type ProviderUser } from './oidc-client.ts';
import type { OperatorsService } from './operators-service.ts';
import { hashPassword } from './password.ts';
import type { Account } from './sessions.ts';
import { record, type SignInDeps, selfActor } from './sign-in-deps.ts';

const ID_CHARS_MAX = 64; // domain/admin/operators/operator.ts
const NAME_CHARS_MAX = 200;

export type OperatorMatch =
  | { readonly kind: 'found'; readonly account: Account }
  /** Includes the subject, so that the user can ask an administrator to link it. */
  | { readonly kind: 'not-bound'; readonly subject: string }
  | { readonly kind: 'no-role' };

const linkedOperator = ({ models }: SignInDeps, { issuer, subject }: Identity): string | null =>
  models.signIn.findOperator(({ identity }) => identity?.issuer === issuer && identity.subject === subject);

export async function bind(
  deps: SignInDeps,
  id: string,
  identity: Identity | null,
  by: Actor,
): Promise<void> {
  const other = identity && linkedOperator(deps, identity);
  if (other !== null && other !== id) {
    throw new AdminRefusal('already-known', `This identity is already linked to the operator ${other}.`);
  }
  await record(deps, credentialsDecider, credentialsStream(id), { type: 'Bind', identity, at: by.atMs }, by);
}

/** If roles come from a claim, updates them and creates an operator for any user who has one. Rejects with AdminRefusal. */
export async function operatorFor(
  deps: SignInDeps,
  operators: OperatorsService,
  provider: Provider,
  { subject, claims }: ProviderUser,
): Promise<OperatorMatch> {
  const identity = { issuer: provider.issuer, subject };
  const by = (): Actor => ({
    ...selfActor('', deps.nowMs(), `claim ${provider.rolesClaim} of ${provider.name}`),
    actor: 'system',
  });
  let id = linkedOperator(deps, identity);
  if (provider.rolesClaim !== '') {
    const values = claimValues(claims, provider.rolesClaim);
    const mappedRoles = provider.roles.filter(({ value }) => values.includes(value)).map(({ role }) => role);
    const assignedRoles = {
      roles: mappedRoles.filter(isRole),
      ownRoles: mappedRoles.filter((role) => !isRole(role)),
    };
    if (mappedRoles.length === 0) return { kind: 'no-role' };
    if (id === null) {
      id = operatorIdFrom(claims);
      if (id === '' || (await operators.credential(id)) !== null) return { kind: 'not-bound', subject };
      const name = (claimValues(claims, 'name')[0] ?? '').replace(/\p{Cc}/gu, ' ').slice(0, NAME_CHARS_MAX);
      const passwordHash = await hashPassword(randomBytes(32).toString('hex')); // Never disclosed.
      await operators.create({ id, name, ...assignedRoles, passwordHash, mustChange: false }, by());
      await bind(deps, id, identity, by());
    }
    const existing = await operators.credential(id);
    const currentRoles = new Set([...(existing?.roles ?? []), ...(existing?.ownRoles ?? [])]);
    const isSame =
      mappedRoles.every((role) => currentRoles.has(role)) && currentRoles.size === new Set(mappedRoles).size;
    if (existing?.enabled && !isSame) await operators.setRoles({ id, ...assignedRoles }, by());
  }
  const account = id === null ? null : await operators.credential(id);
  if (account === null) return { kind: 'not-bound', subject };
  return account.enabled ? { kind: 'found', account } : { kind: 'no-role' };
}

/** Derives the ID of a new operator. */
function operatorIdFrom(claims: ProviderUser['claims']): string {
  const [name = ''] = ['preferred_username', 'email', 'sub'].flatMap((claim) => claimValues(claims, claim));
  return (name.toLowerCase().split('@')[0] ?? '')
    .replace(/[^a-z0-9._-]+/g, '-')
    .replace(/^[._-]+/, '')
    .slice(0, ID_CHARS_MAX);
}
