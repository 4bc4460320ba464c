/**
 * Which procedures the entries of a token's scope allow, and which procedures no token may call.
 *
 *     all   read   people   people:read   people.enroll   metrics
 *
 * A dangerous procedure must be named explicitly, because a token cannot be asked to authenticate again. With content
 * protection, so must every procedure that can expose messages or passwords.
 */
import { allowedRoles, type Procedure } from '#node/admin/server/api/access-rules.ts';

export const METRICS_SCOPE = 'metrics';

const getTopic = (name: string): string => name.slice(0, name.indexOf('.'));

/**
 * A mutation that no operator role grants is either reserved for administrators (operators, roles, tokens,
 * sign-in) or concerns the caller's own account. A token could use it to become an operator, so it is closed by
 * default. Sessions exist in browsers only.
 */
export function isOpenToTokens(procedure: Procedure): boolean {
  if (getTopic(procedure.name) === 'session') return false;
  const roles = allowedRoles(procedure);
  return procedure.allowApiTokens ?? (!procedure.isMutation || (roles !== 'all' && roles.length > 0));
}

/** The scope entries that allow the procedure, narrowest first. */
export function scopesAllowing(procedure: Procedure, protectsContent = false): string[] {
  if (!isOpenToTokens(procedure)) return [];
  const { name, isMutation, dangerous, sensitiveAction } = procedure;
  if (dangerous || (protectsContent && sensitiveAction)) return [name];
  const topic = getTopic(name);
  return isMutation ? [name, topic, 'all'] : [name, `${topic}:read`, topic, 'read', 'all'];
}
