/** Sharing traits between schemas does not change their classes. */
import assert from 'node:assert/strict';
import { before, describe, it } from 'node:test';
import { z } from 'zod';
import { shareSchemaTraits } from '#node/platform/runtime/schema-traits.ts';

const createSamples = () => [
  z.string(),
  z.string().trim().max(3),
  z.email(),
  z.ipv4(),
  z.number(),
  z.int(),
  z.enum(['a']),
  z.object({}),
  z.strictObject({}),
  z.string().optional(),
  z.string().exactOptional(),
  z.string().transform(Number),
  z.preprocess(String, z.string()),
  z.stringbool(),
  z.union([z.null(), z.string()]),
  z.discriminatedUnion('kind', [z.object({ kind: z.literal('a') })]),
];

const listTraits = (schemas: readonly z.ZodType[]): string[][] => schemas.map(({ _zod }) => [..._zod.traits]);

describe('schemas with shared traits', () => {
  const unshared = listTraits(createSamples());
  before(shareSchemaTraits);

  it('have one set per class', () => {
    assert.equal(z.string()._zod.traits, z.string().max(3)._zod.traits);
  });

  it('belong to the same classes as without sharing', () => {
    assert.deepEqual(listTraits([...createSamples(), ...createSamples()]), [...unshared, ...unshared]);
  });

  it('still fail with a ZodError', () => {
    for (const input of [1, 'long']) assert.throws(() => z.string().max(3).parse(input), z.ZodError);
  });
});
