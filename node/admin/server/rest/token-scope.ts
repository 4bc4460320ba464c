/**
 * What the words of a token's scope let it call, and what no token may call.
 *
 *     all   read   people   people:read   people.enroll   metrics
 *
 * What is dangerous must be named itself: nobody can ask a token to prove again who it is.
 */
import { DANGEROUS } from '#node/admin/server/api/dangerous.ts';
import { PROCEDURE_ACCESS } from '#node/admin/server/api/roles.ts';

export const METRICS_SCOPE = 'metrics';

/** Of a person at a browser. */
const CLOSED_TOPICS: ReadonlySet<string> = new Set(['session']);
/** Changes of the administrator alone that give nobody rights or a way in. */
const HARMLESS: ReadonlySet<string> = new Set([
  'organisations.add',
  'organisations.remove',
  'organisations.giveDomain',
  'tokens.revoke',
]);
const CLOSED_PROCEDURES: ReadonlySet<string> = new Set([
  'approvals.decide',
  'approvals.setPolicy',
  // Who joins a gateway has its command line.
  'cluster.token',
  'cluster.replace',
  'backups.set', // Who chooses key and place of the backups has all that the gateway has.
]);

export interface ScopedProcedure {
  /** `topic.procedure` */
  readonly name: string;
  readonly changes: boolean;
}

const topicOf = (name: string): string => name.slice(0, name.indexOf('.'));

/**
 * A change that belongs to no role is the administrator's (operators, roles, tokens, the sign-in) or is about the caller's own
 * account. With it a token could become an operator, so a new one is closed by itself.
 */
export function isOpenToTokens({ name, changes }: ScopedProcedure): boolean {
  if (CLOSED_TOPICS.has(topicOf(name)) || CLOSED_PROCEDURES.has(name)) return false;
  const access = PROCEDURE_ACCESS[name] ?? [];
  return !changes || HARMLESS.has(name) || (typeof access !== 'string' && access.length > 0);
}

/** Each of these lets a token call it, the narrowest first. */
export function scopeWordsFor(procedure: ScopedProcedure): string[] {
  if (!isOpenToTokens(procedure)) return [];
  const { name, changes } = procedure;
  if (DANGEROUS.has(name)) return [name];
  const topic = topicOf(name);
  return changes ? [name, topic, 'all'] : [name, `${topic}:read`, topic, 'read', 'all'];
}
