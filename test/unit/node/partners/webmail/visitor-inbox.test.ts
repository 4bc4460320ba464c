/** What the front end learns about a visitor's message. */
import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { it } from 'node:test';
import { sealedUploadPath } from '#node/partners/webmail/compose/compose-calls.ts';
import { newUploadId } from '#node/partners/webmail/compose/drafts.ts';
import { openOutbox } from '#node/partners/webmail/store/outbox.ts';
import { createVisitorInbox } from '#node/partners/webmail/visitors/visitor-inbox.ts';

it("a visitor's message counts as sent only once a gateway has collected it", async (t) => {
  const root = mkdtempSync(join(tmpdir(), 'sealgate-visitors-'));
  t.after(() => rmSync(root, { recursive: true }));
  t.mock.timers.enable({ apis: ['setTimeout'] });
  const outbox = openOutbox(join(root, 'posts'));
  const inbox = createVisitorInbox({ webmailDrafts: root }, outbox, 0);
  function send(): Promise<boolean> {
    const folder = inbox.createVisitorFolder({});
    const upload = newUploadId();
    const path = sealedUploadPath(folder, 'post', upload);
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, 'sealed');
    return inbox.sendForVisitor({ folder, upload, id: upload });
  }

  const collected = send();
  outbox.markCollected(outbox.list()[0].name);
  assert.equal(await collected, true);

  const waiting = send();
  t.mock.timers.runAll();
  assert.equal(await waiting, false);
  assert.equal(outbox.list().length, 1);
});
