/** The search of the manual, on the manual's own text. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { pathToFileURL } from 'node:url';

const { manualFiles } = await import(pathToFileURL('admin-ui/plugins/manual.ts').href);
const { createManualSearch } = await import(pathToFileURL('admin-ui/src/manual/search-index.ts').href);

/** As many as the admin UI's global search shows. */
const VISIBLE_RESULTS = 5;

const files: Map<string, string> = manualFiles();
const sections: { url: string; text: string }[] = JSON.parse(files.get('manual/sections.json')!);
const search: (query: string, words?: string) => { url: string }[] = await createManualSearch(sections);

it('links each section to an existing heading, and indexes text without markup', () => {
  assert.ok(sections.length > 500);
  const broken = sections.filter(({ url }) => {
    const [path, anchor] = url.slice(1).split('#');
    return !files.get(path)?.includes(anchor ? ` id="${anchor}"` : '<h1');
  });
  assert.deepEqual(broken, []);
  assert.deepEqual(
    sections.filter(({ text }) => /\]\([\w./-]+\.md|\|---|<!-- /.test(text)).map(({ url }) => url),
    [],
  );
});

it('finds the right page for words and questions that administrators type', () => {
  const expected = [
    ['logo', 'guides/branding'],
    ['language', 'guides/notifications'],
    ['one-time code', 'guides/webmail'],
    ['OTP', 'guides/webmail'],
    ['DLP', 'guides/content-rules'],
    ['[secure]', 'guides/senders'],
    ['Prometheus', 'operations/monitoring'],
    ["Let's Encrypt", 'operations/system'],
    ['health data', 'guides/content-rules'],
    ['smarthost', 'guides/mail-flow'],
    ['organization', 'guides/organisations'],
    ['quarantene', 'guides/operating'],
    ['rollback upgrade', 'operations/upgrade'],
    ['takeoverAfterMs', 'reference/configuration'],
    ['signature NOT valid', 'operations/troubleshooting'],
    ['How do I recall a message?', 'guides/webmail'],
    ['Which ports do I need to open?', 'install/planning'],
  ];
  const missed = expected.filter(([query, page]) => {
    const visible = search(query).slice(0, VISIBLE_RESULTS);
    return !visible.some(({ url }) => url.startsWith(`/manual/${page}.html`));
  });
  assert.deepEqual(missed, []);
});

it('requires all words to match unless any word is requested', () => {
  assert.deepEqual(search('backup xyzzy'), []);
  assert.match(search('backup xyzzy', 'any')[0].url, /backup/);
});

it('finds nothing for an empty query, punctuation or a stop word', () => {
  for (const query of ['', ' ', '(*[', 'the']) assert.deepEqual(search(query), [], query);
});
