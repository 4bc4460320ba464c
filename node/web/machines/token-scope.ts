/**
 * What the words of a token's scope let it call, and what no token may call.
 *
 *     all   read   people   people:read   people.enroll   metrics
 *
 * What is dangerous must be named itself: nobody can ask a token to prove again who it is.
 */
import { DANGEROUS } from '#node/web/api/dangerous.ts';

export const METRICS_SCOPE = 'metrics';

/** Of a person at a browser. */
const CLOSED_TOPICS: ReadonlySet<string> = new Set(['session']);
/** Who changes these can become an operator, and so make tokens or be the second person of an approval. */
const READ_ONLY_TOPICS: ReadonlySet<string> = new Set(['operators', 'roles', 'approvals']);
const CLOSED_PROCEDURES: ReadonlySet<string> = new Set([
  'tokens.make',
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

export function isOpenToTokens({ name, changes }: ScopedProcedure): boolean {
  const topic = topicOf(name);
  return (
    !CLOSED_TOPICS.has(topic) && !CLOSED_PROCEDURES.has(name) && !(changes && READ_ONLY_TOPICS.has(topic))
  );
}

/** Each of these lets a token call it, the narrowest first. */
export function scopeWordsFor(procedure: ScopedProcedure): string[] {
  if (!isOpenToTokens(procedure)) return [];
  const { name, changes } = procedure;
  if (DANGEROUS.has(name)) return [name];
  const topic = topicOf(name);
  return changes ? [name, topic, 'all'] : [name, `${topic}:read`, topic, 'read', 'all'];
}
