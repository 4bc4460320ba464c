/** An operator's rights, as the read models have them. */
import { FIRST_OPERATOR } from '#domain/admin/operators/operator.ts';
import { legacyPermissions } from '#domain/admin/operators/role-split.ts';
import type { KnownOperator } from '#projections/operators.ts';
import type { ServiceDeps } from './service-deps.ts';

/** Everything that decides which procedures an operator may call. */
export function getOperatorRights(
  models: ServiceDeps['models'],
  { roles, ownRoles = [], organisation = null }: KnownOperator,
) {
  const permissions = models.customRoles.listPermissions(ownRoles);
  const keptPermissions = models.roleSplit.isConfirmed ? [] : legacyPermissions(roles, permissions);
  return {
    roles,
    ownRoles,
    permissions,
    ...(keptPermissions.length > 0 && { keptPermissions }),
    organisation,
  };
}

/** The operators who may give four-eyes approval: neither the break-glass account nor an organisation's operators. */
export const listGatewayApprovers = ({ operators, signIn }: ServiceDeps['models']) =>
  [...operators.all()].filter(
    ({ status, operatorId, organisation = null }) =>
      status === 'enabled' && operatorId !== signIn.settings.breakGlass && organisation === null,
  );

/**
 * False while an account has its initial password. Whoever created or reset the account knows that password, and it may
 * have expired. In demo mode, the first operator is not required to change it.
 */
export const hasOwnCredentials = (
  { signIn }: ServiceDeps['models'],
  { operatorId, mustChange, passwordChangedAtMs }: KnownOperator,
): boolean =>
  signIn.getSubject(operatorId) !== null ||
  (!mustChange && (operatorId !== FIRST_OPERATOR || passwordChangedAtMs !== undefined));
