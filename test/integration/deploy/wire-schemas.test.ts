/** The API's response schemas describe the JSON form of their types. */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import ts from 'typescript';
import { createWireSchemas } from '../../../deploy/generate/wire-schemas.ts';

const stringSchema = { type: 'string' };
const numberSchema = { type: 'number' };
const nullSchema = { type: 'null' };
const ref = (name: string) => ({ $ref: `#/components/schemas/${name}` });

const SUPPORTED: Readonly<Record<string, object>> = {
  void: nullSchema,
  'string | undefined': { type: ['string', 'null'] },
  '(number | undefined)[]': { type: 'array', items: { type: ['number', 'null'] } },
  "'b' | 'a' | boolean": { anyOf: [{ type: 'boolean' }, { type: 'string', enum: ['a', 'b'] }] },
  "string & { readonly brand: 'id' }": stringSchema,
  'readonly []': { type: 'array', maxItems: 0 },
  '[string, ...number[]]': { type: 'array', prefixItems: [stringSchema], minItems: 1, items: numberSchema },
  'Record<string, number | undefined>': { type: 'object', additionalProperties: numberSchema },
  '{ a?: string; b: string | undefined; c: unknown; d?: undefined } & { e: null }': {
    type: 'object',
    properties: { a: stringSchema, b: stringSchema, c: {}, e: nullSchema },
    required: ['e'],
  },
  'Colour | null': { anyOf: [ref('Colour'), nullSchema] },
};
const UNSUPPORTED: Readonly<Record<string, RegExp>> = {
  '{ rows: { position: bigint }[] }': /answer\.rows\[\]\.position is bigint, which JSON does not carry/,
  'Map<string, string>': /JSON does not carry/,
  Uint8Array: /JSON does not carry/,
  '() => void': /JSON does not carry/,
  '{ a: any }': /answer\.a is any/,
  'Chain<string>': /contains itself/,
  "[Tree, import('./other.ts').Tree]": /two types called Tree/,
};

describe('the schema of a type', () => {
  const types = ['Tree', ...Object.keys(SUPPORTED), ...Object.keys(UNSUPPORTED)];
  const sources: Readonly<Record<string, string>> = {
    '/other.ts': 'export interface Tree { height: number }',
    '/types.ts': `
      type Colour = 'red' | 'green';
      /** It has leaves. */
      interface Tree {
        /** Oldest
         * first. */
        branches: Tree[];
      }
      interface Chain<T> { next?: Chain<T> }
      export declare const all: [${types.map((type) => `(${type})`).join(', ')}];`,
  };
  const options = { strict: true, lib: ['lib.es2015.d.ts'], types: [] };
  const defaultHost = ts.createCompilerHost(options);
  const program = ts.createProgram(Object.keys(sources), options, {
    ...defaultHost,
    fileExists: (name) => name in sources || defaultHost.fileExists(name),
    getSourceFile: (name, version) =>
      name in sources
        ? ts.createSourceFile(name, sources[name]!, version)
        : defaultHost.getSourceFile(name, version),
  });
  const checker = program.getTypeChecker();
  const files = Object.keys(sources).map((name) => program.getSourceFile(name)!);
  const [tupleExport] = checker.getExportsOfModule(checker.getSymbolAtLocation(files[1]!)!);
  const resolved = checker.getTypeArguments(checker.getTypeOfSymbol(tupleExport!) as ts.TypeReference);
  const getSchema = (type: string, schemas = createWireSchemas(checker, files)) =>
    schemas.toSchema(resolved[types.indexOf(type)]!, 'answer');

  it('describes its JSON form', () => {
    for (const [type, schema] of Object.entries(SUPPORTED)) assert.deepEqual(getSchema(type), schema, type);
  });

  it('is a component with descriptions if the type is named, and may be recursive', () => {
    const schemas = createWireSchemas(checker, files);
    assert.deepEqual(getSchema('Tree', schemas), ref('Tree'));
    const branches = { description: 'Oldest first.', type: 'array', items: ref('Tree') };
    assert.deepEqual(schemas.components(), {
      Tree: {
        description: 'It has leaves.',
        type: 'object',
        properties: { branches },
        required: ['branches'],
      },
    });
  });

  it('is not generated for a type that JSON cannot carry, or that cannot be described exactly', () => {
    for (const [type, problem] of Object.entries(UNSUPPORTED))
      assert.throws(() => getSchema(type), problem, type);
  });
});
