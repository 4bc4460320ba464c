/**
 * Who may call what, derived from the declarations of a router's procedures. test/support/fixtures/role-matrix.tsv shows the result.
 *
 * Apart from the administrator, who may do everything, no two built-in roles change the same thing; the auditor reads everything and
 * changes nothing. No permission covers changes to operators, roles or tokens, since that would amount to being an administrator.
 */
import type { AnyRouter } from '@trpc/server';
import type { z } from 'zod';
import {
  APPROVABLE_ACTIONS,
  type ApprovableAction,
  MANDATORY_APPROVAL_ACTIONS,
} from '#domain/admin/approvals/approval-policy.ts';
import { ROLES, type Role } from '#domain/admin/operators/role.ts';
import { AREA_ROLES, type Area, approvedAction, type ProcedureMeta } from './procedure-meta.ts';

export interface Procedure extends ProcedureMeta {
  /** `topic.procedure` */
  readonly name: string;
  /** Null if it takes no input. */
  readonly input: z.ZodType | null;
  /** Runs it with every check that a request from the admin UI gets. Rejects with TRPCError. */
  call(context: object, input: unknown): Promise<unknown>;
}

interface TrpcProcedure {
  (call: { path: string; type: string; ctx: object; getRawInput(): Promise<unknown> }): Promise<unknown>;
  readonly _def: { type: string; meta: ProcedureMeta; inputs: readonly z.ZodType[] };
}

/** The only code that depends on tRPC's internal definitions. */
export function listProcedures(router: AnyRouter): Procedure[] {
  return Object.entries(router._def.procedures as Record<string, TrpcProcedure>).map(([name, procedure]) => {
    const { type, meta, inputs } = procedure._def;
    return {
      ...meta,
      name,
      input: inputs[0] ?? null,
      call: (ctx, input) => procedure({ path: name, type, ctx, getRawInput: async () => input }),
    };
  });
}

export interface Permission {
  /** For example `see-queue` or `change-queue`. */
  readonly name: string;
  readonly area: Area;
  /** The built-in role that has this permission; null if it allows only what an auditor may do. */
  readonly role: Role | null;
}

const VIEW_CONTENT_PERMISSION = 'see-quarantined-content';

/** The permissions from which custom roles are built. */
export const PERMISSIONS: readonly Permission[] = (Object.keys(AREA_ROLES) as Area[]).flatMap(
  (area): Permission[] => {
    const role = AREA_ROLES[area];
    // Each preview is recorded and is therefore a mutation, although the operator only views a message.
    if (area === 'quarantined-content') return [{ name: VIEW_CONTENT_PERMISSION, area, role }];
    const viewPermission = { name: `see-${area}`, area, role: null };
    const changePermissions = role === null ? [] : [{ name: `change-${area}`, area, role }];
    return area === 'ediscovery' ? changePermissions : [viewPermission, ...changePermissions]; // eDiscovery has nothing to view.
  },
);

const OPERATOR_ROLES = ROLES.filter((role) => role.endsWith('-operator'));

export const procedureArea = ({ access }: ProcedureMeta): Area | null =>
  Object.hasOwn(AREA_ROLES, access) ? (access as Area) : null;

/** The built-in roles that may call it besides the administrator. */
export function allowedRoles(procedure: ProcedureMeta): readonly Role[] | 'all' {
  const { access, roles, isMutation } = procedure;
  if (access === 'public' || access === 'signed-in' || roles === 'all') return 'all';
  const area = procedureArea(procedure);
  const areaRole = area && AREA_ROLES[area];
  const areaRoles = areaRole ? [areaRole] : [];
  const operatorRoles = roles ?? (access === 'approver' ? OPERATOR_ROLES : areaRoles);
  return isMutation ? operatorRoles : [...operatorRoles, 'auditor'];
}

/** A permission to change an area includes the permission to view it. */
function permits({ area, role }: Permission, procedure: ProcedureMeta): boolean {
  if (procedure.additionalAreas?.includes(area)) return !procedure.isMutation || role !== null;
  const roles = allowedRoles(procedure);
  if (procedure.access !== area || roles === 'all') return false;
  return !procedure.isMutation || (role !== null && roles.includes(role));
}

interface Rights {
  readonly roles: readonly Role[];
  /** The permissions of the operator's custom roles. */
  readonly permissions?: readonly string[];
  /** The permissions that the operator keeps until the role split is confirmed. */
  readonly keptPermissions?: readonly string[];
  /** The organisation that the operator is restricted to, if any. */
  readonly organisation: string | null;
}

function grantedPermissions({ permissions = [], keptPermissions = [] }: Rights): Permission[] {
  // Whoever previews messages must be able to find them.
  const implied = permissions.includes(VIEW_CONTENT_PERMISSION) ? ['see-queue'] : [];
  const names = [...permissions, ...keptPermissions, ...implied];
  return PERMISSIONS.filter(({ name }) => names.includes(name));
}

export class AccessRules {
  readonly procedures: readonly Procedure[];

  constructor(procedures: readonly Procedure[]) {
    this.procedures = procedures;
  }

  /** The procedures that a signed-in operator may call. The server rejects all others, and the admin UI hides them. */
  allowedProcedures(rights: Rights): ReadonlySet<string> {
    const { roles, organisation } = rights;
    const granted = grantedPermissions(rights);
    const isPermitted = (procedure: Procedure): boolean =>
      granted.some((permission) => permits(permission, procedure));
    const isApprover = this.procedures.some(
      (procedure) => procedure.isMutation && approvedAction(procedure) && isPermitted(procedure),
    );
    const allowed = this.procedures.filter((procedure) => {
      if (organisation !== null && procedure.scope !== 'organisation') return false;
      const requiredRoles = allowedRoles(procedure);
      if (requiredRoles === 'all' || roles.includes('administrator')) return true;
      if (requiredRoles.some((role) => roles.includes(role))) return true;
      return procedure.access === 'approver' ? isApprover : isPermitted(procedure);
    });
    return new Set(allowed.map(({ name }) => name));
  }

  /** The areas that an operator may change. */
  changeableAreas(rights: Rights): ReadonlySet<Area> {
    const { roles } = rights;
    const granted = grantedPermissions(rights);
    const isGranted = (permission: Permission): boolean =>
      permission.role !== null &&
      (roles.includes('administrator') || roles.includes(permission.role) || granted.includes(permission));
    return new Set(PERMISSIONS.filter(isGranted).map(({ area }) => area));
  }

  /** The actions that a caller of these procedures may approve: those they may perform themselves. */
  approvableActions(allowed: ReadonlySet<string>): ApprovableAction[] {
    if (!allowed.has('approvals.decide')) return [];
    return [...APPROVABLE_ACTIONS, ...MANDATORY_APPROVAL_ACTIONS].filter((action) =>
      this.procedures.some(
        (procedure) => approvedAction(procedure) === action && allowed.has(procedure.name),
      ),
    );
  }
}
