/**
 * JSON Schemas (2020-12) for the `JSON.stringify` form of TypeScript types.
 *
 * A named type becomes a component. Fields and alternatives are sorted, because the compiler's order depends on what it
 * saw first. Throws, with the location, for `any` and for types that JSON loses or rejects (bigint, Map, Buffer,
 * functions).
 */
import ts from 'typescript';
import { COMPONENTS, type Schema } from '#node/admin/server/rest/openapi-document.ts';
import { PUBLISHED_NAMES } from './published-names.ts';

const { TypeFlags } = ts;
const ABSENT = TypeFlags.Undefined | TypeFlags.Void;

export interface WireSchemas {
  /** The schema of a whole response. `path` identifies it in errors. */
  toSchema(type: ts.Type, path: string): Schema;
  /** The components that the schemas so far refer to, by name. */
  components(): Record<string, Schema>;
}

interface WalkContext {
  readonly checker: ts.TypeChecker;
  readonly names: ReadonlyMap<ts.Type, ts.Symbol>;
  readonly componentsByName: Map<string, { readonly symbol: ts.Symbol; schema: Schema }>;
  /** The anonymous types on the path from the last component to here. */
  readonly ancestors: readonly ts.Type[];
}

/** Only types declared in `files` become named components. */
export function createWireSchemas(checker: ts.TypeChecker, files: readonly ts.SourceFile[]): WireSchemas {
  const context: WalkContext = {
    checker,
    names: declaredNames(checker, files),
    componentsByName: new Map(),
    ancestors: [],
  };
  return {
    toSchema: (type, path) => valueSchema(context, type, path),
    components: () =>
      Object.fromEntries(
        [...context.componentsByName.keys()]
          .sort()
          .map((name) => [name, context.componentsByName.get(name)!.schema]),
      ),
  };
}

/** The compiler forgets the name of `type RuleSet = z.infer<…>`, so read it from the declarations. */
function declaredNames(checker: ts.TypeChecker, files: readonly ts.SourceFile[]): Map<ts.Type, ts.Symbol> {
  const names = new Map<ts.Type, ts.Symbol>();
  for (const file of files.toSorted((a, b) => (a.fileName < b.fileName ? -1 : 1)))
    for (const statement of file.statements) {
      if (!isTypeDeclaration(statement) || statement.typeParameters || isLocalShorthand(statement, file))
        continue;
      const symbol = checker.getSymbolAtLocation(statement.name)!;
      const type = checker.getDeclaredTypeOfSymbol(symbol);
      if (!canBeComponent(checker, type)) continue;
      if (!names.has(type) || (type.aliasSymbol ?? type.symbol) === symbol) names.set(type, symbol);
    }
  return names;
}

const isTypeDeclaration = (statement: ts.Statement) =>
  ts.isInterfaceDeclaration(statement) || ts.isTypeAliasDeclaration(statement);

/** Outside the domain, a local shorthand for a union member is not a name of the API. */
const isLocalShorthand = (
  declaration: ts.InterfaceDeclaration | ts.TypeAliasDeclaration,
  file: ts.SourceFile,
): boolean =>
  !declaration.modifiers &&
  declaration.getText().includes(' = Extract<') &&
  !file.fileName.includes('domain/');

function canBeComponent(checker: ts.TypeChecker, type: ts.Type): boolean {
  if (!(type.flags & (TypeFlags.Object | TypeFlags.UnionOrIntersection))) return false;
  if (type.flags & TypeFlags.Boolean) return false; // The compiler treats it as a union.
  return !checker.isArrayLikeType(type); // All arrays of the same element type are one type.
}

const unionMembers = (type: ts.Type): readonly ts.Type[] => (type.isUnion() ? type.types : [type]);
const hasFlag = (type: ts.Type, flags: ts.TypeFlags): boolean =>
  unionMembers(type).some((part) => part.flags & flags);

/** In an array and as a whole response, `undefined` becomes null. A field passes `TypeFlags.Null`, and is omitted instead. */
function valueSchema(
  context: WalkContext,
  type: ts.Type,
  path: string,
  asNull = TypeFlags.Null | ABSENT,
): Schema {
  if (type.flags & TypeFlags.Any) throw new Error(`${path} is any: give it a type`);
  if (type.flags & TypeFlags.Unknown) return {};
  const present = context.checker.getNonNullableType(type);
  const hasValue = unionMembers(type).some(
    (part) => !(part.flags & (TypeFlags.Null | TypeFlags.Never | ABSENT)),
  );
  return unionSchema([
    ...(hasValue ? [namedSchema(context, present, path)] : []),
    ...(hasFlag(type, asNull) ? [{ type: 'null' }] : []),
  ]);
}

function namedSchema(context: WalkContext, type: ts.Type, path: string): Schema {
  const symbol = context.names.get(type);
  if (symbol === undefined) {
    if (context.ancestors.includes(type)) throw new Error(`${path} contains itself: give its type a name`);
    return inlineSchema({ ...context, ancestors: [...context.ancestors, type] }, type, path);
  }
  const name = PUBLISHED_NAMES[symbol.name] ?? symbol.name;
  const known = context.componentsByName.get(name);
  if (known === undefined) {
    const entry = { symbol, schema: {} };
    context.componentsByName.set(name, entry);
    entry.schema = withDescription(context, symbol, inlineSchema({ ...context, ancestors: [] }, type, path));
  } else if (known.symbol !== symbol) {
    const files = [known.symbol, symbol].map(
      (candidate) => candidate.declarations?.[0]?.getSourceFile().fileName,
    );
    throw new Error(`Responses have two types called ${symbol.name}: rename one (${files.join(', ')})`);
  }
  return { $ref: `${COMPONENTS}${name}` };
}

function inlineSchema(context: WalkContext, type: ts.Type, path: string): Schema {
  const { checker } = context;
  if (type.flags & TypeFlags.Boolean) return { type: 'boolean' };
  if (type.isUnion()) {
    const parts = type.types.filter((part) => !(part.flags & ABSENT));
    return unionSchema(parts.map((part) => valueSchema(context, part, path)));
  }
  if (type.isStringLiteral() || type.isNumberLiteral())
    return { type: typeof type.value, enum: [type.value] };
  if (type.flags & TypeFlags.BooleanLiteral)
    return { type: 'boolean', enum: [checker.typeToString(type) === 'true'] };
  if (type.flags & TypeFlags.StringLike) return { type: 'string' };
  if (type.flags & TypeFlags.NumberLike) return { type: 'number' };
  const branded = type.isIntersection() && type.types.find((part) => !(part.flags & TypeFlags.Object));
  if (branded) return inlineSchema(context, branded, path);
  if (checker.isArrayType(type) || checker.isTupleType(type))
    return listSchema(context, type as ts.TypeReference, `${path}[]`);
  const isCallable = (candidate: ts.Type): boolean => candidate.getCallSignatures().length > 0;
  const hasMethods = type.getProperties().some((field) => isCallable(checker.getTypeOfSymbol(field)));
  if (
    !(type.flags & (TypeFlags.Object | TypeFlags.Intersection | TypeFlags.NonPrimitive)) ||
    isCallable(type) ||
    hasMethods
  )
    throw new Error(`${path} is ${checker.typeToString(type)}, which JSON does not carry`);
  return objectSchema(context, type, path);
}

function listSchema(context: WalkContext, type: ts.TypeReference, path: string): Schema {
  const items = context.checker.getTypeArguments(type).map((item) => valueSchema(context, item, path));
  if (!context.checker.isTupleType(type)) return { type: 'array', items: items[0] };
  const { minLength, fixedLength } = (type as ts.TupleTypeReference).target;
  return {
    type: 'array',
    ...(fixedLength > 0 && { prefixItems: items.slice(0, fixedLength) }),
    ...(minLength > 0 && { minItems: minLength }),
    ...(items.length > fixedLength
      ? { items: unionSchema(items.slice(fixedLength)) }
      : { maxItems: fixedLength }),
  };
}

function objectSchema(context: WalkContext, type: ts.Type, path: string): Schema {
  const { checker } = context;
  const fields = type
    .getProperties()
    .map((symbol) => ({ symbol, name: symbol.name, value: checker.getTypeOfSymbol(symbol) }))
    .filter(({ symbol }) => !String(symbol.escapedName).startsWith('__@')) // Keyed by a symbol.
    .filter(({ value }) => unionMembers(value).some((part) => !(part.flags & (ABSENT | TypeFlags.Never))))
    .sort((a, b) => (a.name < b.name ? -1 : 1));
  const properties = fields.map(({ symbol, name, value }) => [
    name,
    withDescription(context, symbol, valueSchema(context, value, `${path}.${name}`, TypeFlags.Null)),
  ]);
  const required = fields
    .filter(
      ({ symbol, value }) =>
        !(symbol.flags & ts.SymbolFlags.Optional) && !hasFlag(value, ABSENT | TypeFlags.Unknown),
    )
    .map(({ name }) => name);
  const indexSchemas = checker
    .getIndexInfosOfType(type)
    .map((index) => valueSchema(context, index.type, `${path}.*`, TypeFlags.Null));
  return {
    type: 'object',
    ...(properties.length > 0 && { properties: Object.fromEntries(properties) }),
    ...(required.length > 0 && { required }),
    ...(indexSchemas.length > 0 && { additionalProperties: unionSchema(indexSchemas) }),
  };
}

function withDescription({ checker }: WalkContext, symbol: ts.Symbol, schema: Schema): Schema {
  const description = ts.displayPartsToString(symbol.getDocumentationComment(checker)).replace(/\s+/g, ' ');
  return description === '' ? schema : { description, ...schema };
}

/** The shortest schema for a union: literals of one type become an `enum`, and plain types one `type`. */
function unionSchema(schemas: readonly Schema[]): Schema {
  if (schemas.length === 1) return schemas[0]!;
  const flat = schemas.flatMap((schema) => (schema.anyOf as Schema[] | undefined) ?? [schema]);
  const literals = Map.groupBy(
    flat.filter((schema) => schema.enum),
    ({ type }) => type,
  );
  const joined = [...literals].map(([type, sameTypeSchemas]) => {
    const values = [...new Set(sameTypeSchemas.flatMap((schema) => schema.enum))].sort();
    return type === 'boolean' && values.length === 2 ? { type } : { type, enum: values };
  });
  const texts = [...joined, ...flat.filter((schema) => !schema.enum)].map((schema) => JSON.stringify(schema));
  const anyOf = [...new Set(texts)].sort().map((text) => JSON.parse(text) as Schema);
  if (anyOf.length === 0) return { not: {} };
  if (anyOf.length === 1) return anyOf[0]!;
  if (anyOf.some((schema) => Object.keys(schema).join() !== 'type')) return { anyOf };
  const kinds = new Set(anyOf.flatMap(({ type }) => type));
  return { type: [...kinds].sort((a, b) => Number(a === 'null') - Number(b === 'null')) };
}
