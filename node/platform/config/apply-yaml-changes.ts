/** Changes entries in hand-written YAML, preserving comments, order and the formatting of everything else. */
import { isDeepStrictEqual } from 'node:util';
import {
  type Document,
  isCollection,
  isMap,
  isScalar,
  isSeq,
  parseDocument,
  type YAMLMap,
  type YAMLSeq,
} from 'yaml';
import { isPlainObject, withEntry } from './entry-paths.ts';
import { normaliseYaml } from './read-yaml.ts';

export interface EntryChange {
  /** `['web', 'port']` */
  readonly path: readonly string[];
  /** Plain JSON. Undefined removes the entry. */
  readonly value: unknown;
}

const hasValue = (document: Document, node: unknown, value: unknown): boolean =>
  isDeepStrictEqual((node as { toJS?(doc: Document): unknown } | null)?.toJS?.(document), value);

/** Returns a node for `value`. A collection is updated in place and returned, because comments are attached to nodes. */
function updateNode(document: Document, node: unknown, value: unknown): unknown {
  if (hasValue(document, node, value)) return node;
  if (isMap(node) && isPlainObject(value)) return updateMap(document, node, value);
  if (isSeq(node) && Array.isArray(value)) return updateSequence(document, node, value);
  const created = document.createNode(value, { aliasDuplicateObjects: false });
  if (isScalar(node) || isCollection(node))
    Object.assign(created, { comment: node.comment, commentBefore: node.commentBefore });
  return created;
}

function updateMap(document: Document, map: YAMLMap, entries: Record<string, unknown>): YAMLMap {
  map.items = map.items.filter(({ key }) => Object.hasOwn(entries, String(key)));
  for (const [key, value] of Object.entries(entries)) {
    const pair = map.items.find((item) => String(item.key) === key);
    if (pair) pair.value = updateNode(document, pair.value, value);
    else map.items.push(document.createPair(key, value));
  }
  return map;
}

/** A moved item keeps its own comment; a changed item keeps the comment at its position. */
function updateSequence(document: Document, sequence: YAMLSeq, values: readonly unknown[]): YAMLSeq {
  const oldItems = sequence.items;
  const unusedItems = new Set(oldItems);
  const reused = values.map((value) => {
    const item = [...unusedItems].find((candidate) => hasValue(document, candidate, value));
    unusedItems.delete(item);
    return item;
  });
  sequence.items = values.map(
    (value, i) =>
      reused[i] ?? updateNode(document, unusedItems.has(oldItems[i]) ? oldItems[i] : undefined, value),
  );
  return sequence;
}

/** `text` must be valid YAML. Returns null if an anchor would spread the change to other entries or lose its aliases. */
export function applyYamlChanges(text: string, changes: readonly EntryChange[]): string | null {
  const document: Document = parseDocument(normaliseYaml(text));
  const edited = changes.reduce(
    (result, { path, value }) => withEntry(result, path, value),
    document.toJS() ?? {},
  );
  const expected: unknown = JSON.parse(JSON.stringify(edited));
  try {
    document.contents = updateNode(document, document.contents, expected) as Document['contents'];
    const changed = document.toString({ lineWidth: 0, flowCollectionPadding: /[[{] /.test(text) });
    return isDeepStrictEqual(parseDocument(changed).toJS(), expected) ? changed : null;
  } catch (error) {
    if (/alias/i.test((error as Error).message)) return null;
    throw error;
  }
}
