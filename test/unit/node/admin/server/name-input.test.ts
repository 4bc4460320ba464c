/** A rejected name is reported with its field and the cause. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { describeInvalid } from '#node/admin/cli/core/invalid-input.ts';
import { ADMIN_PROCEDURES } from '#node/admin/server/admin-router.ts';
import { toInvalidField } from '#node/admin/server/api/invalid-field.ts';

function listProblems(procedure: string, field: string, value: string): string[] {
  const { input } = ADMIN_PROCEDURES.find(({ name }) => name === procedure) ?? assert.fail(procedure);
  return (input?.safeParse({ [field]: value }).error?.issues ?? [])
    .map(toInvalidField)
    .filter((invalid) => invalid.field === field)
    .map((invalid) => describeInvalid({ ...invalid, value }));
}

it("rejects a user's name of more than 64 characters, and states the limit", () => {
  assert.deepEqual(listProblems('people.enroll', 'name', 'x'.repeat(79)), [
    'name must have at most 64 characters',
  ]);
  assert.deepEqual(listProblems('people.enroll', 'name', `Zoë O’Neil ${'x'.repeat(53)}`), []);
});

for (const { procedure, field, limit } of [
  { procedure: 'cloud.add', field: 'name', limit: 40 },
  { procedure: 'devices.add', field: 'name', limit: 40 },
  { procedure: 'webmail.addServer', field: 'name', limit: 40 },
  { procedure: 'organisations.add', field: 'name', limit: 40 },
  { procedure: 'roles.set', field: 'name', limit: 40 },
  { procedure: 'alarms.test', field: 'name', limit: 40 },
  { procedure: 'operators.create', field: 'id', limit: 64 },
] as const) {
  it(`${procedure} reports a wrong length and invalid characters with different messages`, () => {
    assert.deepEqual(listProblems(procedure, field, 'a'.repeat(limit)), []);
    assert.deepEqual(listProblems(procedure, field, 'a'.repeat(limit + 1)), [
      `${field} must have at most ${limit} characters`,
    ]);
    assert.deepEqual(listProblems(procedure, field, ''), [`${field} must have at least 1 character`]);
    assert.match(
      listProblems(procedure, field, 'my "cloud').join(),
      /^\w+ must contain only lower-case letters, digits.* hyphens/,
    );
  });
}
