/**
 * A message sent as a PDF can be read in the browser, with its files, using the PDF's password.
 *
 * @story
 */
import assert from 'node:assert/strict';
import { after, before, describe, it } from 'node:test';
import { freePort } from '../../support/free-port.ts';
import { type PdfPartner, passwordIn, pdfOf, pdfPartner } from '../../support/gateway/pdf-partner.ts';
import { type Visitor, type WebmailStage, webmailStage } from '../../support/gateway/webmail-stage.ts';

const bob = 'bob@partner.example';
const PORTAL = 'https://portal.example.org';
const BODY = [
  '--m\r\nContent-Type: text/plain\r\n\r\nThe plan is attached.\r\n--m\r\nContent-Type: text/csv; name=plan.csv',
  'Content-Disposition: attachment; filename=plan.csv\r\n\r\nday;work\r\n--m--',
].join('\r\n');

interface Read {
  readonly password: string;
  /** The path that the button links to. */
  readonly path: string;
}

describe('a message sent as a PDF', () => {
  let stage: WebmailStage;
  let reader: PdfPartner;
  /** The password for this sender and recipient, once the sender has been notified of it. */
  let told: string | undefined;
  before(async () => {
    reader = pdfPartner();
    stage = await webmailStage({ portal: { port: await freePort() } });
    const encrypt = { do: 'encrypt', methods: ['pdf'], otherwise: 'back-to-sender' };
    const passes = [{ actions: [encrypt] }];
    await stage.publish([{ name: 'out', when: { direction: 'outgoing' }, passes }] as never);
    await stage.setPolicy({ readOnline: true, portalUrl: PORTAL });
  });
  after(async () => {
    await stage?.gateway.remove();
    reader.remove();
  });

  async function send(subject: string, known?: string): Promise<Read> {
    const headers = 'MIME-Version: 1.0\r\nContent-Type: multipart/mixed; boundary=m\r\n';
    const id = await stage.send({ to: [bob], subject, headers, body: BODY });
    const pdf = pdfOf(await stage.carrierFor(bob, id));
    const password = known ?? passwordIn(await stage.noticeAbout(id), bob);
    const link = reader.link(pdf, password);
    assert.match(link, /^https:\/\/mail\.example\.org\/pdf\//);
    return { password, path: link.replace('https://mail.example.org', '') };
  }

  /** Presses the button, and types the password. */
  async function open(visitor: Visitor, path: string, password: string): Promise<Response> {
    const page = await (await visitor.get(path)).text();
    const field = (name: string): string =>
      new RegExp(`name="${name}" value="([^"]+)"`).exec(page)?.[1] ?? assert.fail(page);
    return visitor.post('/sign-in', { address: field('address'), next: field('next'), password });
  }

  it('opens with its password, shows its files, and offers a reply through the portal', async () => {
    const { password, path } = await send('The plan');
    told = password;
    const visitor = stage.visitor();
    assert.equal((await open(visitor, path, 'another one')).status, 403);
    const opened = await open(visitor, path, password);
    assert.equal(opened.status, 303, await opened.text());
    const place = `/${opened.headers.get('location')?.replace('./', '')}`;
    const letter = await (await visitor.get(place)).text();
    assert.ok(letter.includes('The plan is attached.') && letter.includes('plan.csv'), letter);
    assert.ok(letter.includes(`href="${PORTAL}/answer/`), letter);
    assert.equal(await (await visitor.get(`${place}/files/0`)).text(), 'day;work');
    const token = /name="token" value="([^"]+)"/.exec(letter)?.[1] ?? assert.fail(letter);
    await visitor.post('/sign-out', { token });
    const ended = await visitor.get(place);
    assert.equal(ended.status, 401);
    assert.ok((await ended.text()).includes('password for the PDF'));
  });

  it('keeps its password when the sender and recipient get a new one', async () => {
    const before = await send('Before', told);
    await stage.gateway.admin.change('pdf.reset', {
      sender: 'alice@example.org',
      recipient: bob,
      reason: 'test',
    });
    const after = await send('After');
    assert.notEqual(after.password, before.password);
    assert.equal((await open(stage.visitor(), before.path, before.password)).status, 303);
    assert.equal((await open(stage.visitor(), after.path, before.password)).status, 403);
    assert.equal((await open(stage.visitor(), after.path, after.password)).status, 303);
  });
});
