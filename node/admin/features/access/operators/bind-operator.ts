/** Maps an identity provider's user to an operator by issuer and subject, never by name or email address. */
import { randomBytes } from 'node:crypto';
import { credentialsDecider, credentialsStream, type Identity } from '#domain/admin/operators/credentials.ts';
import { isRole } from '#domain/admin/operators/role.ts';
import type { Provider } from '#domain/admin/operators/sign-in-settings.ts';
import { type Actor, AdminRefusal } from '#node/admin/server/api/admin-request.ts';
import { type Claims, claimValues, type ProviderUser } from './oidc-client.ts';
import { hasOverage } from './oidc-dialect.ts';
import type { OperatorsService } from './operators-service.ts';
import { hashPassword } from './password.ts';
import type { Account } from './sessions.ts';
import { executeOrThrow, type SignInDeps, systemActor } from './sign-in-deps.ts';

const ID_CHARS_MAX = 64; // The limit in domain/admin/operators/operator.ts.
const NAME_CHARS_MAX = 200;

export type OperatorMatch =
  | { readonly kind: 'found'; readonly account: Account }
  /** Includes the subject, so that the user can ask an administrator to link it. */
  | { readonly kind: 'not-bound'; readonly subject: string }
  | { readonly kind: RoleProblem; readonly isDisabled?: true };

/** `too-many-groups`: the provider left out the claim because the user is in too many groups. */
export type RoleProblem = 'no-role' | 'too-many-groups';

/** For the log and for administrators. */
export const ROLE_PROBLEMS = {
  'no-role': 'the roles claim is missing, or none of its values maps to a role',
  'too-many-groups':
    'the provider left out the roles claim because the user is in too many groups; use app roles',
  'last-administrator': 'the roles claim would remove the last administrator',
};

export const findLinkedOperator = ({ models }: SignInDeps, { issuer, subject }: Identity): string | null =>
  models.signIn.findOperator(({ identity }) => identity?.issuer === issuer && identity.subject === subject);

export async function bindIdentity(
  deps: SignInDeps,
  id: string,
  identity: Identity | null,
  actor: Actor,
): Promise<void> {
  const linkedId = identity && findLinkedOperator(deps, identity);
  if (linkedId !== null && linkedId !== id) {
    throw new AdminRefusal('already-known', 'operators.identityLinked', { operator: linkedId });
  }
  const command = { type: 'Bind', identity, at: actor.atMs } as const;
  await executeOrThrow(deps, credentialsDecider, credentialsStream(id), command, actor);
}

/** If roles come from a claim, updates them and creates an operator for any user who has one. Rejects with AdminRefusal. */
export async function resolveOperator(
  deps: SignInDeps,
  operators: OperatorsService,
  provider: Provider,
  { subject, claims }: ProviderUser,
): Promise<OperatorMatch> {
  const identity = { issuer: provider.issuer, subject };
  let id = findLinkedOperator(deps, identity);
  if (provider.rolesClaim !== '' && id === null) {
    const assignedRoles = mapClaimsToRoles(provider, claims);
    if (typeof assignedRoles === 'string') return { kind: assignedRoles };
    id = deriveOperatorId(claims);
    if (id === '' || (await operators.findAccount(id)) !== null) return { kind: 'not-bound', subject };
    const passwordHash = await hashPassword(randomBytes(32).toString('hex')); // Never disclosed.
    const operator = {
      id,
      name: deriveDisplayName(claims),
      ...assignedRoles,
      passwordHash,
      mustChange: false,
    };
    await operators.create(operator, claimActor(deps, provider));
    await bindIdentity(deps, id, identity, claimActor(deps, provider));
  } else if (provider.rolesClaim !== '' && id !== null) {
    const problem = await applyRoleClaim(deps, operators, provider, id, claims);
    if (problem !== null) return { kind: problem };
  }
  const account = id === null ? null : await operators.findAccount(id);
  if (account === null) return { kind: 'not-bound', subject };
  return account.enabled ? { kind: 'found', account } : { kind: 'no-role', isDisabled: true };
}

/** Gives an operator the roles that the claim maps to, unless there are none. Rejects with AdminRefusal. */
export async function applyRoleClaim(
  deps: SignInDeps,
  operators: OperatorsService,
  provider: Provider,
  id: string,
  claims: Claims,
): Promise<RoleProblem | null> {
  const assignedRoles = mapClaimsToRoles(provider, claims);
  if (typeof assignedRoles === 'string') return assignedRoles;
  const existing = await operators.findAccount(id);
  const currentRoles = new Set([...(existing?.roles ?? []), ...(existing?.ownRoles ?? [])]);
  const mappedRoles = new Set([...assignedRoles.roles, ...assignedRoles.ownRoles]);
  if (existing?.enabled && currentRoles.symmetricDifference(mappedRoles).size > 0)
    await operators.setRoles({ id, ...assignedRoles }, claimActor(deps, provider));
  return null;
}

function mapClaimsToRoles({ rolesClaim, roles }: Provider, claims: Claims) {
  if (hasOverage(claims, rolesClaim)) return 'too-many-groups';
  const values = claimValues(claims, rolesClaim);
  const mappedRoles = roles.filter(({ value }) => values.includes(value)).map(({ role }) => role);
  if (mappedRoles.length === 0) return 'no-role';
  return { roles: mappedRoles.filter(isRole), ownRoles: mappedRoles.filter((role) => !isRole(role)) };
}

const claimActor = ({ nowMs }: SignInDeps, { rolesClaim, name }: Provider): Actor =>
  systemActor(nowMs(), `claim ${rolesClaim} of ${name}`);

/** Derives the ID of a new operator. AD FS sends only `upn`. */
function deriveOperatorId(claims: Claims): string {
  const [name = ''] = ['preferred_username', 'email', 'upn', 'sub'].flatMap((claim) =>
    claimValues(claims, claim),
  );
  return (name.toLowerCase().split('@')[0] ?? '')
    .replace(/[^a-z0-9._-]+/g, '-')
    .replace(/^[._-]+/, '')
    .slice(0, ID_CHARS_MAX);
}

function deriveDisplayName(claims: Claims): string {
  const [name = ''] = claimValues(claims, 'name');
  return name.replace(/\p{Cc}/gu, ' ').slice(0, NAME_CHARS_MAX);
}
