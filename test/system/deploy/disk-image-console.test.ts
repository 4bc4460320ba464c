/**
 * The prompts and the status screen on the disk image's console. The image itself is booted by
 * test/manual/appliance/disk-image.ts.
 */
import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { promptForNetwork } from '../../../deploy/disk-image/console/network-questions.ts';
import { renderScreen } from '../../../deploy/disk-image/console/screen-text.ts';

const ens3 = { name: 'ens3', mac: '52:54:00:00:00:03', isUp: false };
const ens4 = { name: 'ens4', mac: '52:54:00:00:00:04', isUp: true };

async function runPrompts(answers: string[], cards = [ens3]) {
  const problems: string[] = [];
  const prompt = async (question: string) => answers.shift() ?? assert.fail(`no answer to ${question}`);
  const print = (line: string) => void (line.startsWith('  ') && problems.push(line));
  const change = await promptForNetwork({ prompt, print }, cards);
  assert.deepEqual(answers, []);
  return { change, problems: problems.length };
}

describe('the network prompts', () => {
  const validAnswers = ['192.0.2.10/24', '192.0.2.1', '192.0.2.53, 2001:db8::53', 'yes'];
  const change = {
    interfaces: [
      {
        name: 'ens3',
        dhcp: false,
        addresses: ['192.0.2.10/24'],
        routes: [{ to: 'default', via: '192.0.2.1' }],
      },
    ],
    dns: { servers: ['192.0.2.53', '2001:db8::53'], search: [] },
  };
  /** One list for each prompt: address, default gateway, DNS servers and confirmation. */
  const invalidAnswers = [
    [
      '',
      '192.0.2.10',
      '192.0.2.300/24',
      '192.0.2.10/33',
      '127.0.0.2/8',
      '192.0.2.0/24',
      '192.0.2.255/24',
      '2001:db8::1/64',
    ],
    ['router', '192.0.3.1', '192.0.2.10', '192.0.2.255'],
    ['dns.example', '192.0.2.1 192.0.2.2 192.0.2.3 192.0.2.4', ','],
    ['', 'perhaps'],
  ];

  it('explain each invalid answer and ask again', async () => {
    const answers = validAnswers.flatMap((valid, index) => [...invalidAnswers[index]!, valid]);
    assert.deepEqual(await runPrompts(answers), { change, problems: invalidAnswers.flat().length });
  });

  it('start again if the summary is declined', async () => {
    assert.deepEqual(await runPrompts(['198.51.100.0/31', '', '', 'no', ...validAnswers]), {
      change,
      problems: 0,
    });
  });

  it('offer the interface that has a link, and can switch back to DHCP', async () => {
    assert.deepEqual(await runPrompts(['eth9', '', 'DHCP', '', 'y'], [ens3, ens4]), {
      change: { interfaces: [{ name: 'ens4', dhcp: true, addresses: [], routes: [] }] },
      problems: 1,
    });
  });
});

describe('the status screen', () => {
  const addresses = Array.from({ length: 9 }, (_, index) => `192.0.2.${index + 1}`);
  const page = { address: '0.0.0.0', port: 8080, fingerprint: Array(32).fill('AB').join(':') };

  it('fits 80 columns and 24 lines, however many addresses there are', () => {
    const lines = renderScreen(
      { addresses, page, firstPassword: 'xxxx-xxxx-xxxx-xxxx-xxxx-xxxx-xxxx' },
      false,
    ).split('\n');
    assert.ok(lines.length <= 24);
    assert.ok(lines.every((line) => /^[ -~]{0,79}$/.test(line)));
  });

  it('shows only the address that the admin UI listens on, and TLS only if it is enabled', () => {
    const text = renderScreen(
      { addresses, page: { address: '::1', port: 81, fingerprint: null }, firstPassword: null },
      true,
    );
    assert.deepEqual(text.match(/\S+:\/\/\S+|fingerprint|password/g), ['http://[::1]:81/']);
  });

  it('does not wait for a gateway in webmail-only mode', () => {
    const text = renderScreen({ addresses, page: null, firstPassword: null, isWebmailOnly: true }, true);
    assert.match(text, /webmail-only mode/);
    assert.doesNotMatch(text, /Waiting/);
  });

  it('passes no control characters to the terminal', () => {
    const page = { address: 'a\u001b[2J\nb', port: 81, fingerprint: null };
    const text = renderScreen({ addresses, page, firstPassword: '\u009bx' }, true);
    assert.match(text, /^ +http:\/\/a\?\[2J\?b:81\/$.*password \?x$/ms);
  });
});
