/** Changes entries in hand-written YAML, preserving comments, order and the formatting of everything else. */
import { isDeepStrictEqual } from 'node:util';
import { type Document, isCollection, isMap, isScalar, isSeq, parseDocument } from 'yaml';
import { isPlainObject, withEntry } from './entry-paths.ts';
import { normaliseYaml } from './read-yaml.ts';

export interface EntryChange {
  /** `['web', 'port']` */
  readonly path: readonly string[];
  /** Plain JSON. Undefined removes the entry. */
  readonly value: unknown;
}

/** Returns a node for `value` that reuses as much of `node` as possible, because comments are attached to nodes. */
function updateNode(document: Document, node: unknown, value: unknown): unknown {
  const hasValue = (item: unknown, expected: unknown): boolean =>
    isDeepStrictEqual((item as { toJS?(doc: Document): unknown } | null)?.toJS?.(document), expected);
  if (hasValue(node, value)) return node;
  if (isMap(node) && isPlainObject(value)) {
    node.items = node.items.filter(({ key }) => Object.hasOwn(value, String(key)));
    for (const [key, part] of Object.entries(value)) {
      const pair = node.items.find((item) => String(item.key) === key);
      if (pair) pair.value = updateNode(document, pair.value, part);
      else node.items.push(document.createPair(key, part));
    }
    return node;
  }
  if (isSeq(node) && Array.isArray(value)) {
    // A moved item keeps its own comment; a changed item keeps the comment at its position.
    const unusedItems = new Set(node.items);
    const reused = value.map((row) =>
      [...unusedItems].find((item) => hasValue(item, row) && unusedItems.delete(item)),
    );
    const before = node.items;
    node.items = value.map(
      (row, i) => reused[i] ?? updateNode(document, unusedItems.has(before[i]) ? before[i] : undefined, row),
    );
    return node;
  }
  const created = document.createNode(value, { aliasDuplicateObjects: false });
  if (isScalar(node) || isCollection(node))
    Object.assign(created, { comment: node.comment, commentBefore: node.commentBefore });
  return created;
}

/** `text` must be valid YAML. Returns null if an anchor would spread the change to other entries or lose its aliases. */
export function applyYamlChanges(text: string, changes: readonly EntryChange[]): string | null {
  const document: Document = parseDocument(normaliseYaml(text));
  const expected: unknown = JSON.parse(
    JSON.stringify(
      changes.reduce((result, change) => withEntry(result, change.path, change.value), document.toJS() ?? {}),
    ),
  );
  try {
    document.contents = updateNode(document, document.contents, expected) as Document['contents'];
    const changed = document.toString({ lineWidth: 0, flowCollectionPadding: /[[{] /.test(text) });
    return isDeepStrictEqual(parseDocument(changed).toJS(), expected) ? changed : null;
  } catch (error) {
    if (/alias/i.test((error as Error).message)) return null;
    throw error;
  }
}
