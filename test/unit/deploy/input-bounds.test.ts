/** Generating the admin UI's field limits from the procedures' input schemas. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { z } from 'zod';
import { nameInput } from '#node/admin/server/api/name-input.ts';
import { renderInputBounds } from '../../../deploy/generate/input-bounds.ts';

const input = z.strictObject({
  name: nameInput('hyphens', 30),
  days: z.int().min(1).max(90).nullable().default(null),
  count: z.int().min(0),
  password: z.string().min(12).max(100),
  roles: z.array(z.enum(['reader', 'writer'])),
  ids: z.array(z.string().max(10)).max(5),
  enabled: z.boolean(),
  either: z.union([z.string().max(3), z.string().max(9)]),
  target: z.discriminatedUnion('kind', [
    z.strictObject({ kind: z.literal('folder'), path: z.string().min(1).max(200) }),
    z.strictObject({ kind: z.literal('server'), port: z.int().min(1).max(65_535) }),
  ]),
});

function generateBounds(sources: string): object {
  const code = renderInputBounds([{ name: 'things.add', input }], sources);
  return new Function(`return ${code}`)().things.add;
}

describe('the input bounds of the admin UI', () => {
  it('has the limits and choices of each field that has one set of them', () => {
    assert.deepEqual(generateBounds('INPUTS.things.add'), {
      name: { maxLength: 30 },
      days: { min: 1, max: 90 },
      count: { min: 0 },
      password: { minLength: 12, maxLength: 100 },
      roles: ['reader', 'writer'],
      ids: { maxItems: 5 },
      target: { kind: ['folder', 'server'], path: { maxLength: 200 }, port: { min: 1, max: 65_535 } },
    });
  });

  it('has only the fields that the code names', () => {
    assert.deepEqual(
      generateBounds('INPUTS.things.add.target.port.max; INPUTS.things.add\n  .roles.map(label)'),
      {
        roles: ['reader', 'writer'],
        target: { port: { min: 1, max: 65_535 } },
      },
    );
  });

  it('fails for an unknown procedure or field, and for a field without bounds', () => {
    for (const path of ['things.remove.name', 'things.add.nmae', 'things.add.enabled'])
      assert.throws(() => generateBounds(`INPUTS.${path}`), {
        message: new RegExp(`^INPUTS.${path} is not`),
      });
  });
});
