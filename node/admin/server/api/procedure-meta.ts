/**
 * What a procedure declares beside its input and handler. The role matrix, custom-role permissions, token scopes and the OpenAPI
 * document are all derived from these declarations (docs/development/admin-server.md).
 */
import { type ApprovableAction, isAccessAction } from '#domain/admin/approvals/approval-policy.ts';
import type { Disclosure } from '#domain/admin/audit/disclosure.ts';
import type { Role } from '#domain/admin/operators/role.ts';

type OperatorRole = Exclude<Role, 'administrator' | 'auditor'>;

/**
 * The areas of the gateway, each with the built-in role that manages it; null: read-only, or changed by administrators only.
 * The names are stored in the event log as parts of permission names (`see-queue`, `change-queue`).
 */
export const AREA_ROLES = {
  mails: null,
  queue: 'network-operator',
  'quarantined-content': 'administrator',
  'mail-flow': 'network-operator',
  network: 'network-operator',
  people: 'user-operator',
  erasure: 'user-operator',
  partners: 'user-operator',
  certificates: 'user-operator',
  trust: 'ca-operator',
  authorities: 'ca-operator',
  'private-keys': 'ca-operator',
  rules: 'policy-operator',
  cluster: 'system-operator',
  system: 'system-operator',
  backup: 'system-operator',
  ediscovery: 'administrator',
  log: null,
  operators: null,
} as const satisfies Record<string, Exclude<Role, 'auditor'> | null>;

export type Area = keyof typeof AREA_ROLES;

/** A response that the server records in the audit log before sending it. */
export interface AuditedResponse {
  readonly type: Disclosure['type'];
  /** The input fields that identify what was disclosed. They are written to the log, so none may be secret. */
  readonly fields: readonly string[];
  /** Only calls with the input `isExport` are recorded. */
  readonly auditExportsOnly?: true;
}

export const secretDisclosure = (...fields: string[]): AuditedResponse => ({ type: 'SecretShown', fields });
export const dataExport = (...fields: string[]): AuditedResponse => ({ type: 'DataExported', fields });
/** `fields` are the filters. The input `isExport` makes it an export. */
export const traceSearch = (...fields: string[]): AuditedResponse => ({ type: 'TracesSearched', fields });

/** `fields` are the filters of a list that can be viewed without a record, but not exported. */
export const listExport = (...fields: string[]): AuditedResponse => ({
  type: 'DataExported',
  fields,
  auditExportsOnly: true,
});

/** Created by `defineExposure` (exposure.ts). */
export interface Exposure {
  /** The action under which the call is approved. */
  readonly action: ApprovableAction;
  /** Further access actions that the call amounts to. One approval covers them all, from someone who may approve each. */
  readonly alsoActions?: readonly ApprovableAction[];
}

interface Declaration {
  /**
   * Who may call it. Administrators may call everything, and auditors every query.
   *
   * - an area: the area's role, and custom roles with the area's permission
   * - `approver`: anyone who may perform an action that can require four-eyes approval
   * - `administrator`: no other role
   * - `signed-in`: every operator
   * - `public`: no sign-in needed
   */
  readonly access: Area | 'approver' | 'administrator' | 'signed-in' | 'public';
  /** Replaces the area's role. `all`: every signed-in operator. */
  readonly roles?: readonly OperatorRole[] | 'all';
  /** Other areas whose pages need it. Their permissions include it; for a mutation, only the permission to change does. */
  readonly additionalAreas?: readonly Area[];
  /**
   * `organisation`: also open to operators who are restricted to one organisation. The handler must then show and change that
   * organisation's data only (node/admin/features/access/organisations/scoped-services.ts). `gateway`: closed to them.
   */
  readonly scope: 'gateway' | 'organisation';
  /**
   * Whether the response contains a secret or an export. With `secretDisclosure(…)` or `dataExport(…)` the server records every successful
   * call, and with `traceSearch(…)` every new search; `recordedAs` names the event with which the handler records it instead.
   */
  readonly discloses: 'nothing' | AuditedResponse | { readonly recordedAs: string };
  /**
   * Requires recent authentication if the sign-in policy says so, and a token must name the procedure in its scope. Set it where an
   * unlocked screen or a stolen cookie could be used to take secrets, destroy data for good, reroute mail or grant access.
   */
  readonly dangerous?: true;
  /** Has the tighter rate limit. Set it if a call parses a large file, searches many records or contacts another server. */
  readonly expensive?: true;
  /** Overrides whether API tokens may call it; `isOpenToTokens` has the default. */
  readonly allowApiTokens?: boolean;
  /** Callers of this procedure may approve this action for others. The handler enforces the approval itself. */
  readonly approval?: ApprovableAction;
  /**
   * The call can make messages or passwords reach somebody new, and belongs to this action. The server then enforces
   * content protection for it, and the approval of an access action (`isAccessAction`). For any other action, the
   * handler enforces the approval.
   */
  readonly sensitiveAction?: ApprovableAction | Exposure;
  /**
   * The call takes a key or an account out of use, so messages may leave unencrypted, but it is too urgent to wait for
   * approval. With content protection, the server records it and raises the alert. `weakeningHooks` (exposure.ts) adds hooks.
   * Approval with an exception for emergencies would not help: the gateway cannot check a claim that a key is compromised.
   */
  readonly weakensSecurity?: true | object;
}

export interface ReadDeclaration extends Declaration {
  /**
   * What a request for a past moment gets. True: the response as of that moment, so the handler may use only the event log and the
   * service's clock. False: an error. `ignored`: the usual response, which is about the caller or takes its moments as input.
   */
  readonly supportsPastView: boolean | 'ignored';
}

export interface ChangeDeclaration extends Declaration {
  /**
   * Stores the response, encrypted, in the event log so that a retry with the same `Idempotency-Key` gets it; null is always stored.
   * Never set it for a response with a password or a private key: events are permanent.
   */
  readonly storesResponse?: true;
}

export type ProcedureMeta = ReadDeclaration & ChangeDeclaration & { readonly isMutation: boolean };

export const guardedAction = ({ sensitiveAction }: Declaration): ApprovableAction | undefined =>
  typeof sensitiveAction === 'object' ? sensitiveAction.action : sensitiveAction;

/** `guardedAction`, followed by the further actions that the call amounts to. */
export function listGuardedActions({ sensitiveAction }: Declaration): ApprovableAction[] {
  if (typeof sensitiveAction !== 'object') return sensitiveAction ? [sensitiveAction] : [];
  return [sensitiveAction.action, ...(sensitiveAction.alsoActions ?? [])];
}

/** The action that callers of the procedure may approve for others. */
export function approvedAction(declaration: Declaration): ApprovableAction | undefined {
  const exposed = guardedAction(declaration);
  return declaration.approval ?? (exposed && isAccessAction(exposed) ? exposed : undefined);
}
