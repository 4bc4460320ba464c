/**
 * JSON Schemas for the responses of all procedures that tokens may call, derived from the router's types.
 *
 * The compiler only resolves these types and checks nothing, so this takes seconds.
 */
import ts from 'typescript';
import { ADMIN_PROCEDURES } from '#node/admin/server/admin-router.ts';
import { COMPONENTS, type ResponseSchemas } from '#node/admin/server/rest/openapi-document.ts';
import { isOpenToTokens } from '#node/admin/server/rest/token-scope.ts';
import { createWireSchemas } from './wire-schemas.ts';

const ROUTER_FILE = 'node/admin/server/admin-router.ts';
const LINE_CHARS_MAX = 200; // Most fields fit on a line with their description, so a changed field is a changed line.

/** Generated clients use component names, so a response keeps its published name although its type is now derived. */
const PUBLISHED_RESPONSES: Readonly<Record<string, string>> = { 'queue.previewSettings': 'PreviewSettings' };

/** Compiles the router. `responseType` gives the type of a procedure's response. */
function loadRouterTypes() {
  const { config } = ts.readConfigFile('tsconfig.json', ts.sys.readFile);
  const { options } = ts.convertCompilerOptionsFromJson(config.compilerOptions, process.cwd());
  const program = ts.createProgram([ROUTER_FILE], options);
  const checker = program.getTypeChecker();
  const sourceFiles = program.getSourceFiles().filter((file) => !file.isDeclarationFile);
  const wireSchemas = createWireSchemas(checker, sourceFiles);
  const exported = checker.getSymbolAtLocation(program.getSourceFile(ROUTER_FILE)!)!;
  const router = checker.getTypeOfSymbol(checker.tryGetMemberInModuleExports('adminRouter', exported)!);
  const responseType = (name: string): ts.Type =>
    `${name}._def.$types.output`
      .split('.')
      .reduce((type, step) => checker.getTypeOfSymbol(type.getProperty(step)!), router);
  return { wireSchemas, responseType };
}

function buildSchemas(): ResponseSchemas {
  const { wireSchemas, responseType } = loadRouterTypes();
  const { toSchema, components } = wireSchemas;
  const names = ADMIN_PROCEDURES.filter(isOpenToTokens).map(({ name }) => name);
  const responses = Object.fromEntries(
    names.sort().map((name) => [name, toSchema(responseType(name), name)]),
  );
  const named = Object.entries(components());
  for (const [procedure, name] of Object.entries(PUBLISHED_RESPONSES)) {
    named.push([name, responses[procedure]!]);
    responses[procedure] = { $ref: `${COMPONENTS}${name}` };
  }
  return { answers: responses, components: Object.fromEntries(named.sort(([a], [b]) => (a < b ? -1 : 1))) };
}

/** JSON with short values on one line. */
function formatJson(value: unknown, indent = ''): string {
  const line = JSON.stringify(value);
  if (typeof value !== 'object' || value === null || line.length <= LINE_CHARS_MAX) return line;
  const innerIndent = `${indent}  `;
  const enclose = (open: string, rows: string[], close: string): string =>
    `${open}\n${rows.map((row) => innerIndent + row).join(',\n')}\n${indent}${close}`;
  if (Array.isArray(value)) {
    const items = value.map((item) => formatJson(item, innerIndent));
    return enclose('[', items, ']');
  }
  const fields = Object.entries(value).map(
    ([name, field]) => `${JSON.stringify(name)}: ${formatJson(field, innerIndent)}`,
  );
  return enclose('{', fields, '}');
}

export function generateResponseSchemas(): string {
  return `${formatJson({ madeBy: 'npm run generate', ...buildSchemas() })}\n`;
}
