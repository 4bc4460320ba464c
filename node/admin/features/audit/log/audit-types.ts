/** An event as shown in the audit log. */

export interface AuditRow {
  readonly position: string;
  readonly stream: string;
  /** Display name of the stream's subject if the stream name is only an ID; otherwise empty. */
  readonly name: string;
  readonly version: number;
  readonly kind: string;
  readonly atMs: number;
  readonly actor: string;
  readonly reason: string;
  readonly node: string;
  readonly hash: string;
  /** The position of the event that last redacted this one for an erasure; null if it is the original. */
  readonly redactedBy: string | null;
  /** The payload as indented JSON, with long binary values shortened. Any secrets in it are already encrypted. */
  readonly payload: string;
}

export const ENTITY_KINDS = ['certificate', 'key', 'person', 'domain', 'rule', 'operator'] as const;

export interface Entity {
  /** The kind of entity. `person` is an internal or external user. */
  readonly of: (typeof ENTITY_KINDS)[number];
  /** A certificate or key ID as listed, an internal or external user's address, a domain, or the name of a rule or operator. */
  readonly id: string;
  /** For a rule: the organisation that owns the rule set. Absent for the shared rule set. */
  readonly organisation?: string | undefined;
}

/** How one publication of the rule set changed one rule. */
export interface RuleChange {
  readonly kind: 'added' | 'changed' | 'moved' | 'removed';
  /** 1-based position; 0 if the rule was removed. */
  readonly place: number;
  /** The rule as YAML; empty if it did not exist. */
  readonly before: string;
  readonly after: string;
}

export interface HistoryRow extends AuditRow {
  readonly rule: RuleChange | null;
}
