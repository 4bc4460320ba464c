/** The log as an auditor reads it. */

export interface AuditRow {
  readonly position: string;
  readonly stream: string;
  /** Whom or what the stream is about, where it has only an id; else empty. */
  readonly name: string;
  readonly version: number;
  readonly kind: string;
  readonly atMs: number;
  readonly actor: string;
  readonly reason: string;
  readonly node: string;
  readonly hash: string;
  /** The payload as indented JSON; long binary values are shortened. Secrets in it are ciphertext already. */
  readonly payload: string;
}

export const ENTITY_KINDS = ['certificate', 'key', 'person', 'rule', 'operator'] as const;

export interface Entity {
  readonly of: (typeof ENTITY_KINDS)[number];
  /** Of a certificate or key as the lists give it; the address of a person; the name of a rule or an operator. */
  readonly id: string;
  /** Of a rule: whose book it is in; absent: the common one. */
  readonly organisation?: string | undefined;
}

/** What one published book did to one rule. */
export interface RuleChange {
  readonly kind: 'added' | 'changed' | 'moved' | 'removed';
  /** From 1; 0 when it was removed. */
  readonly place: number;
  /** As YAML; empty where it is not there. */
  readonly before: string;
  readonly after: string;
}

export interface HistoryRow extends AuditRow {
  readonly rule: RuleChange | null;
}
