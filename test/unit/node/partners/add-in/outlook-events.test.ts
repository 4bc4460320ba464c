/** The script that classic Outlook loads, run without a DOM against Microsoft's mock of Office.js. */
import assert from 'node:assert/strict';
import { before, describe, it, type TestContext } from 'node:test';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { runInNewContext } from 'node:vm';
import { OfficeMockObject } from 'office-addin-mock';
import ts from 'typescript';
import { formatPreviewedValue } from '#domain/mail/encrypt-header.ts';
import { buildClientFiles, OUTLOOK_EVENTS_SCRIPT } from '#node/partners/add-in/client-files.ts';
import type { Draft } from '#node/partners/add-in/port.ts';
import {
  type OutlookDraft,
  officeRuntime,
  outlookDraft,
  outlookWith,
} from '#test/support/clients/outlook.ts';

const BASE = 'https://portal.example.org/add-in/';
const HEADER = 'x-sealgate-encrypt';
const ALICE = 'alice@example.org';
const WITH_KEY = 'smime@partner.example';
const WITHOUT_KEY = 'unencrypted@partner.example';
const TYPO = 'smime@partnre.example';
const BOUNCING = 'bounce@partner.example';
const ENCRYPTION_ON = /^Encryption is on\. Every external recipient/;
const ALLOW = { allowEvent: true };

let script: string;
before(async () => {
  script = String((await buildClientFiles({ base: BASE, id: 'id' })).get(OUTLOOK_EVENTS_SCRIPT));
});

/** A recipient's local part is its result. */
function previewFor({ to, cc, bcc, encrypt }: Draft) {
  const recipients = [...to, ...cc, ...bcc].map((address) => {
    const result = address.split('@')[0];
    return { address, result: encrypt && result === 'unencrypted' ? 'pdf' : result };
  });
  const exceptions = [...to, ...cc].filter((address) => !address.startsWith('smime'));
  const questions = to
    .filter((address) => address === TYPO)
    .map((recipient) => ({
      topic: 'address',
      doubt: 'look-alike',
      recipient,
      suggestion: WITH_KEY,
      code: '2CODE',
    }));
  return { recipients, header: encrypt ? 'yes' : formatPreviewedValue(exceptions), questions };
}

type Completion = { allowEvent: boolean; errorMessage?: string } | undefined;

function compose(...to: string[]) {
  const outlook = outlookWith(outlookDraft(ALICE, ...to));
  const gateway = { state: 'up' as 'up' | 'down' | 'silent' | 'signed-out', requests: [] as Draft[] };

  async function fetch(url: string, { body }: { body: string }): Promise<Response> {
    const request = JSON.parse(body);
    gateway.requests.push(request);
    if (gateway.state === 'down') throw new TypeError('Failed to fetch');
    if (gateway.state === 'silent') await new Promise(() => {});
    if (url === `${BASE}api/status`) {
      const isOurs = request.domain === 'example.org';
      return Response.json({ button: isOurs, preview: isOurs });
    }
    if (gateway.state === 'signed-out') return Response.json({ error: 'signed-out' }, { status: 401 });
    return Response.json(previewFor(request));
  }

  /** Like Outlook, starts a new runtime for each event. */
  function run(name: string, beforeCall?: Parameters<typeof officeRuntime>[1]): Promise<Completion> {
    const { office, handlers } = officeRuntime(outlook, beforeCall);
    const Office = new OfficeMockObject({ host: 'outlook', ...office });
    runInNewContext(script, { Office, fetch, setTimeout, clearTimeout });
    return new Promise((resolve) =>
      handlers[name]!({ completed: (options: Completion) => resolve(options && { ...options }) }),
    );
  }

  return {
    outlook,
    draft: outlook.draft,
    gateway,
    run,
    click: () => run('toggleEncryption'),
    change: () => run('onAddressesChanged'),
    send: () => run('onSend'),
    header: () => outlook.draft.headers[HEADER],
    bar: () => outlook.draft.bars.sealgate?.message ?? '',
  };
}

function composeSignedIn(...to: string[]) {
  const message = compose(...to);
  message.outlook.roamingSettings[`token:${ALICE}`] = 'token';
  return message;
}

/** Fails unless the handler completes before five seconds have passed on a mock clock. */
async function completesInTime(t: TestContext, start: () => Promise<Completion>): Promise<Completion> {
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const completions: Completion[] = [];
  void start().then((completion) => completions.push(completion));
  for (let elapsedMs = 0; elapsedMs < 4900; elapsedMs += 100) {
    await nextTurn();
    t.mock.timers.tick(100);
  }
  await nextTurn();
  t.mock.timers.reset();
  assert.equal(completions.length, 1);
  return completions[0];
}

describe('a mistyped address in Outlook', () => {
  it('is named in the bar and before sending, also if a forward has inherited its code', async () => {
    const { draft, change, click, send, bar } = composeSignedIn(TYPO);
    draft.headers['x-sealgate-confirm'] = '2CODE';
    const warning = `${TYPO} may be mistyped. Did you mean ${WITH_KEY}?`;
    await change();
    assert.equal(bar(), warning);
    await click();
    assert.equal(bar(), `Encryption is on. ${warning}`);
    const completion = await send();
    assert.equal(completion?.allowEvent, false);
    assert.ok(completion.errorMessage?.startsWith(`${warning}\n\nCorrect or confirm`));
    assert.equal(draft.headers['x-sealgate-confirm'], 'no');
  });
});

describe('the Encrypt button in Outlook', () => {
  it('turns on, off and on again without a sign-in, and says so', async () => {
    const { click, send, header, bar } = compose(WITHOUT_KEY);
    await click();
    assert.equal(header(), 'yes');
    assert.match(bar(), ENCRYPTION_ON);
    assert.deepEqual(await send(), ALLOW);
    await click();
    assert.equal(header(), 'no');
    assert.match(bar(), /^Encryption is not forced/);
    assert.deepEqual(await send(), ALLOW);
    await click();
    assert.equal(header(), 'yes');
  });

  it('offers no lock for a forwarded invitation', async () => {
    const { draft, click, change, send, header, bar } = composeSignedIn(WITH_KEY);
    Object.assign(draft, { composeType: 'forward', itemClass: 'IPM.Schedule.Meeting.Request' });
    await change();
    assert.equal(bar(), '');
    assert.deepEqual(await send(), ALLOW);
    await click();
    assert.match(bar(), /^Outlook cannot mark an invitation/);
    assert.equal(header(), undefined);
    assert.match((await send())?.errorMessage ?? '', /^You clicked Encrypt, but/);
  });

  it('works with Mailbox 1.8, and explains itself below that', async () => {
    const { outlook, click, header, bar } = compose(WITHOUT_KEY);
    outlook.mailboxMinor = 6;
    await click();
    assert.equal(header(), undefined);
    assert.match(bar(), /^This version of Outlook cannot/);
    outlook.mailboxMinor = 8;
    await click();
    assert.equal(header(), 'yes');
    await click();
    assert.equal(header(), 'no');
  });

  it('promises nothing if the header cannot be set, and asks before sending', async () => {
    const { outlook, draft, click, change, send, bar } = compose(WITHOUT_KEY);
    outlook.failing = ['internetHeaders.setAsync'];
    await click();
    assert.match(bar(), /Encryption is not guaranteed/);
    await change();
    assert.equal(draft.bars.sealgate?.type, 'errorMessage');
    assert.match((await send())?.errorMessage ?? '', /^You clicked Encrypt, but/);
  });

  it('never promises encryption without the header, whichever calls fail', async () => {
    const calls = [
      'from.getAsync',
      'internetHeaders.getAsync',
      'internetHeaders.setAsync',
      'sessionData.getAllAsync',
      'sessionData.setAsync',
      'loadCustomPropertiesAsync',
      'customProperties.saveAsync',
      'notificationMessages.getAllAsync',
      'notificationMessages.replaceAsync',
      'notificationMessages.removeAsync',
    ];
    for (const failing of [...calls.map((call) => [call]), calls.slice(-2)]) {
      for (const startsOn of [false, true]) {
        const { outlook, click, run, header, bar } = compose(WITHOUT_KEY);
        if (startsOn) await click();
        outlook.failing = failing;
        let promisedWithoutHeader = false;
        const check = (): undefined => {
          promisedWithoutHeader ||= ENCRYPTION_ON.test(bar()) && header() !== 'yes';
        };
        await run('toggleEncryption', check);
        check();
        assert.ok(!promisedWithoutHeader, `${failing}, starting ${startsOn ? 'on' : 'off'}`);
      }
    }
  });

  it('stays off for a sender whom the gateway does not serve, or has not confirmed', async () => {
    const { draft, gateway, click, header, bar } = compose(WITHOUT_KEY);
    gateway.state = 'down';
    await click();
    assert.match(bar(), /^Encryption is not on, because the gateway cannot be reached/);
    gateway.state = 'up';
    draft.from = 'alice@home.example';
    await click();
    assert.match(bar(), /^alice@home.example does not send through the gateway/);
    assert.equal(header(), undefined);
  });

  it('withdraws its promise when the sender changes to another account', async () => {
    const { draft, click, change, send, bar } = compose(WITHOUT_KEY);
    await click();
    draft.from = 'alice@home.example';
    await change();
    assert.match(bar(), /cannot guarantee encryption for messages from alice@home.example/);
    assert.match((await send())?.errorMessage ?? '', /cannot guarantee encryption/);
  });

  it('wins over a preview that writes its header at the same time', async () => {
    const { run, click, header, bar } = composeSignedIn(WITH_KEY, WITHOUT_KEY);
    let clicked: Promise<unknown> | undefined;
    await run('onAddressesChanged', async (call) => {
      if (call !== 'internetHeaders.setAsync') return;
      clicked ??= click();
      await clicked;
    });
    assert.ok(clicked);
    assert.equal(header(), 'yes');
    assert.match(bar(), ENCRYPTION_ON);
  });
});

describe('the preview in Outlook’s events', () => {
  it('sets the header, and summarises the results', async () => {
    const { draft, gateway, change, header, bar } = composeSignedIn(
      WITH_KEY,
      WITHOUT_KEY,
      'internal@example.org',
    );
    draft.subject = 'Results';
    draft.composeType = 'forward';
    draft.bcc = [{ emailAddress: 'smime@other.example' }];
    await change();
    assert.equal(header(), `previewed; except=${WITHOUT_KEY}, internal@example.org`);
    assert.equal(bar(), `External recipients with encryption: 2 of 3. Not encrypted: ${WITHOUT_KEY}.`);
    assert.partialDeepStrictEqual(gateway.requests.at(-1), {
      from: ALICE,
      bcc: ['smime@other.example'],
      subject: 'Results',
      reply: true,
    });
  });

  it('neither calls the gateway nor shows anything for a sender who does not use the add-in', async () => {
    for (const from of [ALICE, '/o=Example/cn=Recipients/cn=shared']) {
      const { draft, gateway, change, send } = compose(WITH_KEY);
      draft.from = from;
      await change();
      assert.deepEqual(await send(), ALLOW);
      assert.deepEqual(gateway.requests, []);
      assert.deepEqual(draft.bars, {});
      assert.deepEqual(draft.headers, {});
    }
  });

  it('counts no list, X.500 address or unresolved name as encrypted', async () => {
    const { draft, change, bar } = composeSignedIn();
    draft.to = [{ emailAddress: WITH_KEY, displayName: 'Board', recipientType: 'distributionList' }];
    await change();
    assert.equal(bar(), 'External recipients with encryption: 0 of 1. Decided when sent: Board.');
    draft.cc = [
      { emailAddress: '/o=Example/cn=smime@old', displayName: 'Bob' },
      { emailAddress: '', displayName: 'Carol' },
      { emailAddress: 'smime@other.example' },
    ];
    await change();
    assert.equal(bar(), 'External recipients with encryption: 1 of 4. Decided when sent: Board, Bob, Carol.');
  });

  it('claims no encryption if the header cannot be set', async () => {
    const { outlook, change, bar } = composeSignedIn(WITH_KEY);
    outlook.failing = ['internetHeaders.setAsync'];
    await change();
    assert.match(bar(), /Encryption is not guaranteed/);
  });

  it('keeps within Outlook’s limits for 100 recipients, in every language', async () => {
    for (const language of ['en-US', 'de-CH', 'nl-BE', 'fr-FR']) {
      const addresses = Array.from({ length: 100 }, (_, index) => `unencrypted@partner-${index}.example`);
      const { outlook, draft, change, click, send, header, bar } = composeSignedIn(...addresses);
      outlook.language = language;
      await change();
      assert.match(header() ?? '', /^previewed; except=/);
      assert.match(bar(), /0 \w+ 100\..*…$/);
      await click();
      assert.match(bar(), /\.$/, 'the sentence is not truncated');
      draft.to = addresses.map((address) => ({
        emailAddress: `bounce@${'a'.repeat(150)}${address.slice('unencrypted@'.length)}`,
      }));
      assert.equal((await send())?.errorMessage?.length, 500);
    }
  });

  it('keeps the header and drops the outdated summary if the gateway does not respond', async (t) => {
    const { draft, gateway, change, header, bar } = composeSignedIn(WITH_KEY);
    await change();
    gateway.state = 'silent';
    draft.to.push({ emailAddress: WITHOUT_KEY });
    await completesInTime(t, change);
    assert.equal(header(), 'previewed');
    assert.match(bar(), /^Locks shown earlier still apply/);
  });

  it('never saves its copy of the roaming settings, which may be outdated', async () => {
    const { outlook, gateway, run } = composeSignedIn(WITH_KEY);
    gateway.state = 'signed-out';
    await run('onAddressesChanged', (): undefined => {
      outlook.roamingSettings = { [`token:${ALICE}`]: 'newer' };
    });
    assert.equal(gateway.requests.length, 2);
    assert.deepEqual(outlook.roamingSettings, { [`token:${ALICE}`]: 'newer' });
  });

  it('works on a phone, which reports Mailbox 1.5', async () => {
    const { outlook, change, header, draft } = composeSignedIn(WITH_KEY);
    Object.assign(outlook, { hostName: 'OutlookIOS', mailboxMinor: 5 });
    await change();
    assert.equal(header(), 'previewed');
    assert.notDeepEqual(draft.sessionData, {});
  });
});

describe('sending from Outlook', () => {
  it('asks about a recipient who will bounce', async () => {
    const { send } = composeSignedIn(WITH_KEY, BOUNCING);
    const errorMessage = `The message will bounce for: ${BOUNCING}`;
    assert.deepEqual(await send(), { allowEvent: false, errorMessage });
  });

  it('asks about a recipient without a lock whose preview appears only as the message is sent', async () => {
    const { draft, change, send } = composeSignedIn(WITH_KEY);
    await change();
    draft.to.push({ emailAddress: WITHOUT_KEY });
    const [, completion] = await Promise.all([change(), send()]);
    assert.equal(completion?.errorMessage, `Encryption is not guaranteed for: ${WITHOUT_KEY}`);
  });

  for (const fault of ['failing', 'hanging'] as const) {
    it(`asks if Encrypt was clicked and reading the header is ${fault}`, async (t) => {
      const { outlook, draft, click, send } = compose(WITHOUT_KEY);
      await click();
      outlook[fault] = ['internetHeaders.getAsync'];
      assert.match((await completesInTime(t, send))?.errorMessage ?? '', /Encryption is not guaranteed/);
      draft.sessionData = {};
      assert.match((await completesInTime(t, send))?.errorMessage ?? '', /Encryption is not guaranteed/);
    });
  }

  it('asks if a lock that was shown has lost its header', async () => {
    const { outlook, draft, change, send } = composeSignedIn(WITH_KEY);
    await change();
    draft.headers = {};
    outlook.failing = ['internetHeaders.setAsync'];
    assert.equal((await send())?.errorMessage, `Encryption is no longer guaranteed for: ${WITH_KEY}`);
  });

  for (const state of ['down', 'silent'] as const) {
    it(`is not blocked by a gateway that is ${state}, even for a reopened draft`, async (t) => {
      const { draft, gateway, change, click, send, header } = composeSignedIn(WITH_KEY);
      await change();
      gateway.state = state;
      assert.deepEqual(await completesInTime(t, send), ALLOW);
      assert.equal(header(), 'previewed');
      gateway.state = 'up';
      await click();
      gateway.state = state;
      draft.sessionData = {};
      assert.deepEqual(await completesInTime(t, send), ALLOW);
      assert.equal(header(), 'yes');
    });
  }

  it('is not blocked if Outlook does not respond', async (t) => {
    const { outlook, change, send } = composeSignedIn(WITH_KEY);
    outlook.hanging = ['internetHeaders.getAsync'];
    assert.deepEqual(await completesInTime(t, send), ALLOW);
    await completesInTime(t, change);
  });
});

describe('a draft that is reopened in another Outlook', () => {
  /** Only the custom properties and the persistent bars are saved for all clients. */
  function reopen(draft: OutlookDraft): void {
    const bars = Object.entries(draft.bars).filter(([, bar]) => bar.persistent);
    Object.assign(draft, { headers: {}, sessionData: {}, bars: Object.fromEntries(bars) });
  }

  for (const event of ['change', 'send', 'click'] as const) {
    it(`shows no notification bar, and gets its Encrypt header back on the next ${event}`, async () => {
      const message = compose(WITHOUT_KEY);
      await message.click();
      reopen(message.draft);
      assert.equal(message.bar(), '');
      assert.deepEqual(await message[event](), event === 'send' ? ALLOW : undefined);
      assert.equal(message.header(), 'yes');
      if (event !== 'send') assert.match(message.bar(), ENCRYPTION_ON);
    });
  }

  it('keeps the button off once it was turned off', async () => {
    const { draft, click, send, header } = compose(WITHOUT_KEY);
    await click();
    await click();
    reopen(draft);
    assert.deepEqual(await send(), ALLOW);
    assert.equal(header(), undefined);
  });

  it('restores its locks without the gateway, and names nobody who was moved to Bcc', async () => {
    const { draft, gateway, change, send, header } = composeSignedIn(
      WITH_KEY,
      WITHOUT_KEY,
      'undecided@a.example',
    );
    draft.bcc = [{ emailAddress: 'unencrypted@hidden.example' }];
    await change();
    assert.doesNotMatch(JSON.stringify(draft.customProperties), /hidden/);
    reopen(draft);
    draft.bcc.push(draft.to.pop()!);
    gateway.state = 'down';
    assert.deepEqual(await send(), ALLOW);
    assert.equal(header(), `previewed; except=${WITHOUT_KEY}`);
    draft.bcc.push(draft.to.pop()!);
    assert.deepEqual(await send(), ALLOW);
    assert.equal(header(), 'previewed');
    assert.doesNotMatch(JSON.stringify(draft.customProperties), /@/);
  });

  it('replaces a weaker, outdated header with the one that was saved in the draft', async () => {
    const { draft, gateway, change, click, send, header } = composeSignedIn(WITH_KEY);
    for (const [request, expected] of [
      [change, 'previewed'],
      [click, 'yes'],
    ] as const) {
      gateway.state = 'up';
      await request();
      reopen(draft);
      draft.headers[HEADER] = `previewed; except=${WITH_KEY}`;
      gateway.state = 'down';
      await send();
      assert.equal(header(), expected);
    }
  });

  it('asks if the header cannot be restored', async () => {
    for (const request of ['click', 'change'] as const) {
      const message = composeSignedIn(WITH_KEY);
      await message[request]();
      reopen(message.draft);
      message.outlook.failing = ['internetHeaders.setAsync'];
      await message.change();
      assert.equal(message.draft.bars.sealgate?.type, 'errorMessage');
      assert.equal((await message.send())?.allowEvent, false, request);
    }
  });

  it('keeps Encrypt on after a preview that could not load the custom properties', async () => {
    const { outlook, draft, click, run, send, header } = composeSignedIn(WITH_KEY, WITHOUT_KEY);
    await click();
    reopen(draft);
    outlook.failing = ['loadCustomPropertiesAsync'];
    await run('onAddressesChanged', (call): undefined => {
      if (call === 'internetHeaders.setAsync') outlook.failing = [];
    });
    await send();
    assert.equal(header(), 'yes');
  });

  it('gets its header back if the custom properties take seconds to load', async (t) => {
    const { draft, click, run, header } = compose(WITHOUT_KEY);
    await click();
    reopen(draft);
    const delays = [2500];
    const slowOnce = (call: string) =>
      call === 'loadCustomPropertiesAsync' && delays.length > 0
        ? new Promise<void>((resolve) => setTimeout(resolve, delays.pop()))
        : undefined;
    await completesInTime(t, () => run('onSend', slowOnce));
    assert.equal(header(), 'yes');
  });

  it('is still checked if the custom properties do not load', async (t) => {
    const { outlook, send } = composeSignedIn(BOUNCING);
    outlook.hanging = ['loadCustomPropertiesAsync'];
    assert.equal((await completesInTime(t, send))?.allowEvent, false);
  });

  it('does not inherit Encrypt when it is a forward, but keeps it if it was clicked in the forward', async () => {
    const { draft, click, send, header } = compose(WITHOUT_KEY);
    await click();
    reopen(draft);
    draft.composeType = 'forward';
    assert.deepEqual(await send(), ALLOW);
    assert.equal(header(), undefined);
    await click();
    reopen(draft);
    assert.deepEqual(await send(), ALLOW);
    assert.equal(header(), 'yes');
  });
});

describe('the script for classic Outlook', () => {
  it('has only the syntax that versions before 2403 accept: ES2016 without the conditional operator', () => {
    const emit = (target: ts.ScriptTarget): string =>
      ts.transpileModule(script, { compilerOptions: { target, removeComments: true } }).outputText;
    assert.equal(emit(ts.ScriptTarget.ES2016), emit(ts.ScriptTarget.ESNext));
    const visit = (node: ts.Node): void => {
      assert.ok(!ts.isConditionalExpression(node), 'a conditional operator');
      assert.ok(!ts.isCallExpression(node) || !node.arguments.hasTrailingComma, 'a trailing comma');
      node.forEachChild(visit);
    };
    visit(ts.createSourceFile('events.js', script, ts.ScriptTarget.ESNext));
  });
});
