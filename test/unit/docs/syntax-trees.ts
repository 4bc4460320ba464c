/** Parses source code with the compiler, and finds the admin procedures that it calls. */
import { globSync, readFileSync } from 'node:fs';
import ts from 'typescript';

const parse = (fileName: string, text: string): ts.SourceFile =>
  ts.createSourceFile(fileName, text, ts.ScriptTarget.Latest, true);

export const parseFiles = (pattern: string): ts.SourceFile[] =>
  globSync(pattern).map((file) => parse(file, readFileSync(file, 'utf8')));

/** The source of a method parses only inside an object, and that of any other function only as a value. */
export function parseFunction(code: (...args: never[]) => unknown): ts.SourceFile {
  const text = String(code);
  const isMethod = [`${code.name}(`, `async ${code.name}(`].some((start) => text.startsWith(start));
  return parse('function.ts', isMethod ? `({ ${text} })` : `(${text})`);
}

export function findNodes<Found extends ts.Node>(
  root: ts.Node,
  matches: (node: ts.Node) => node is Found,
): Found[] {
  const found: Found[] = [];
  function visit(node: ts.Node): void {
    if (matches(node)) found.push(node);
    ts.forEachChild(node, visit);
  }
  visit(root);
  return found;
}

/** `a.b.c` as `['a', 'b', 'c']`. Anything else at the start, such as a call, is left out. */
function toPath(node: ts.Node): string[] {
  if (ts.isPropertyAccessExpression(node)) return [...toPath(node.expression), node.name.text];
  return ts.isIdentifier(node) ? [node.text] : [];
}

/**
 * The names in `api.router.procedure` and `trpc.router.procedure.queryOptions`. Other uses of `trpc`, such as
 * invalidating a query, call nothing.
 */
export function findProcedureCalls(code: ts.Node): string[] {
  return findNodes(code, ts.isPropertyAccessExpression)
    .map(toPath)
    .flatMap((path) => {
      if (path.at(-3) === 'api') return path.slice(-2).join('.');
      return path.at(-4) === 'trpc' && path.at(-1) === 'queryOptions' ? path.slice(-3, -1).join('.') : [];
    });
}
