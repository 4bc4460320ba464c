/** The descriptions of the keys of `sealgate.yaml`, from which docs/reference/configuration.md is generated. */
import assert from 'node:assert/strict';
import { it } from 'node:test';
import { ENTRY_NAMES } from '#node/platform/config/declared-settings.ts';
import { describeSettings, isKeyWithin } from '#node/platform/config/setting-descriptions.ts';
import { adminTexts } from '#test/support/admin-texts.ts';

const settings = describeSettings();
const find = (name: string) => settings.find(({ key }) => key === name);

it('describes every setting, and only those that exist', () => {
  assert.deepEqual(
    ENTRY_NAMES.filter((name) => !find(name)),
    [],
  );
  assert.deepEqual(
    Object.keys(adminTexts('en').settingDescription).sort(),
    settings.map(({ key }) => key.replaceAll('[]', '').replaceAll('.', '_')).sort(),
  );
});

it('gives each default as it would be written in the file', () => {
  const defaults = {
    'receive.sizeBytesMax': '100MB',
    'send.retryAfterMs': '[1m, 5m, 15m, 1h]',
    'send.mtaSts': 'true',
    'send.routes[].port': '25',
    'send.routes[].host': 'required',
    'portal.attachmentsBytesMax': '25MB',
    'cluster.takeoverAfterMs': 'never',
    'receive.listeners': '',
    'fetch.proxy': '',
  };
  assert.deepEqual(
    Object.fromEntries(Object.keys(defaults).map((key) => [key, find(key)?.default])),
    defaults,
  );
});

it('adds the bounds of the schema', () => {
  assert.match(find('protect.tracesKeptDays')!.description, /The range is 1d to 400d\.$/);
  assert.match(find('protect.lookupWaitMs')!.description, /The maximum is 1d\.$/);
  assert.doesNotMatch(find('web.port')!.description, /maximum/);
});

it('selects a section with its lists, but not a key that only begins alike', () => {
  assert.equal(isKeyWithin('send.routes[].host', 'send.routes'), true);
  assert.equal(isKeyWithin('send.routes[].host', 'send.routes.host'), true);
  assert.equal(isKeyWithin('webmail.port', 'web'), false);
});

it('names the same keys and values in every language', () => {
  const codeSpans = (language: string) =>
    Object.entries<string>(adminTexts(language).settingDescription).map(([key, text]) => [
      key,
      [...new Set(text.match(/`[^`]+`/g))].sort(),
    ]);
  for (const language of ['de', 'nl']) assert.deepEqual(codeSpans(language), codeSpans('en'), language);
});
