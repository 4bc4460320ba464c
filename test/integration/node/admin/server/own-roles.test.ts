/** Permissions and custom roles: their definitions, and their life cycle in a real log. */

import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { APPROVABLE_ACTIONS, MANDATORY_APPROVAL_ACTIONS } from '#domain/admin/approvals/approval-policy.ts';
import { ROLES } from '#domain/admin/operators/role.ts';
import { createOperatorsService } from '#node/admin/features/access/operators/operators-service.ts';
import { createRolesService } from '#node/admin/features/access/roles/roles-service.ts';
import { ACCESS_RULES, ADMIN_PROCEDURES } from '#node/admin/server/admin-router.ts';
import { allowedRoles, PERMISSIONS } from '#node/admin/server/api/access-rules.ts';
import { approvedAction } from '#node/admin/server/api/procedure-meta.ts';
import { mayCall, procedureNames } from '#test/support/node/admin/server/declared-procedures.ts';
import { type RealParts, realParts } from '#test/support/node/admin/server/real-parts.ts';

const names = procedureNames(() => true);
const listAllowedProcedures = (permissions: readonly string[], organisation: string | null = null) =>
  ACCESS_RULES.allowedProcedures({ roles: [], permissions, organisation });
const filterChanges = (procedures: Iterable<string>): string[] =>
  [...procedures].filter((name) => !mayCall(name, ['auditor'])).sort();

describe('permissions', () => {
  it('have a procedure for each action that can require approval', () => {
    assert.deepEqual(
      [...new Set(ADMIN_PROCEDURES.flatMap((procedure) => approvedAction(procedure) ?? []))].sort(),
      [...APPROVABLE_ACTIONS, ...MANDATORY_APPROVAL_ACTIONS].sort(),
    );
  });

  it('for reading cover everything that an auditor sees, and allow no change', () => {
    const allowed = listAllowedProcedures(
      PERMISSIONS.filter(({ role }) => role === null).map(({ name }) => name),
    );
    const missing = names.filter(
      (name) => mayCall(name, ['auditor']) && !allowed.has(name) && !name.startsWith('approvals.'),
    );
    assert.deepEqual(missing, []);
    assert.deepEqual(filterChanges(allowed), []);
  });

  it('cover the changes that each of the five built-in operator roles can make', () => {
    for (const role of ROLES.filter((name) => name.endsWith('-operator'))) {
      const rolePermissions = PERMISSIONS.filter((permission) => permission.role === role).map(
        ({ name }) => name,
      );
      assert.deepEqual(
        filterChanges(listAllowedProcedures(rolePermissions)),
        filterChanges(ACCESS_RULES.allowedProcedures({ roles: [role], organisation: null })),
        role,
      );
    }
  });

  it('allow none of the changes reserved for administrators, even when all are combined', () => {
    const allowedChanges = filterChanges(listAllowedProcedures(PERMISSIONS.map(({ name }) => name)));
    const reserved = procedureNames(
      (procedure) => procedure.access === 'operators' || allowedRoles(procedure).length === 0,
    );
    assert.deepEqual(
      allowedChanges.filter((name) => reserved.includes(name)),
      [],
    );
  });
});

describe('a custom role', () => {
  let gateway: RealParts;
  before(async () => {
    gateway = await realParts();
  });
  after(() => gateway?.stop());

  it('grants and withdraws access with its permissions, within the organisation, and cannot be removed while assigned', async () => {
    const roles = createRolesService(gateway.parts);
    const operators = createOperatorsService(gateway.parts);
    const asActor = () => gateway.asActor('cli');
    const setOwnRoles = (ownRoles: string[]) =>
      operators.setRoles({ id: 'hanna', roles: [], ownRoles }, asActor());
    const filterAllowed = async (...names: string[]) => {
      const allowed = ACCESS_RULES.allowedProcedures((await operators.findAccount('hanna'))!);
      return names.filter((name) => allowed.has(name));
    };
    await gateway.addOperator('hanna', 'auditor');
    await assert.rejects(setOwnRoles(['desk']), /Unknown role desk/);
    await assert.rejects(setOwnRoles([]), /At least one role/);
    await assert.rejects(
      roles.set({ name: 'auditor', permissions: ['see-mails'] }, asActor()),
      /A built-in role has this name/,
    );
    await roles.set({ name: 'desk', permissions: ['see-mails', 'change-partners'] }, asActor());
    await setOwnRoles(['desk']);
    assert.deepEqual(await filterAllowed('mails.list', 'pdf.reset', 'people.enroll', 'audit.events'), [
      'mails.list',
      'pdf.reset',
    ]);
    await roles.set({ name: 'desk', permissions: ['see-partners'] }, asActor());
    assert.deepEqual(await filterAllowed('mails.list', 'pdf.reset', 'pdf.pairs'), ['pdf.pairs']);
    assert.equal(listAllowedProcedures(['change-partners'], null).has('webmail.close'), true);
    assert.equal(listAllowedProcedures(['change-partners'], 'town').has('webmail.close'), false);
    await assert.rejects(roles.remove({ name: 'desk' }, asActor()), /assigned to operators/);
    await operators.setRoles({ id: 'hanna', roles: ['auditor'], ownRoles: [] }, asActor());
    await roles.remove({ name: 'desk' }, asActor());
    assert.deepEqual(await roles.list(), []);
  });
});
