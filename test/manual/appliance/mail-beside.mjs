/**
 * Runs on the machine under test, using Sealgate's own npm packages: a mail server that accepts everything, and a
 * sender that retries each message until it is accepted. It exits when the file `stop` exists and prints what happened
 * to the messages. `stop.begun` holds the number accepted so far.
 */
import { existsSync, renameSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { setTimeout as sleep } from 'node:timers/promises';

const load = createRequire('/usr/lib/sealgate/dist/main.js');
const { SMTPServer } = load('smtp-server');
const { createTransport } = load('nodemailer');
const [port, sinkPort, stop] = process.argv.slice(2);
const SETTLE_MS = 60_000;

const arrived = new Map();
const sink = new SMTPServer({
  authOptional: true,
  disabledCommands: ['STARTTLS'],
  onData(stream, _session, done) {
    let text = '';
    stream.on('data', (piece) => {
      text += piece;
    });
    stream.on('end', () => {
      const id = /^Subject: (\d+)/m.exec(text)?.[1];
      arrived.set(id, (arrived.get(id) ?? 0) + 1);
      done();
    });
  },
});
await new Promise((resolve) => sink.listen(Number(sinkPort), '127.0.0.1', resolve));

const client = createTransport({ host: '127.0.0.1', port: Number(port), ignoreTLS: true });
let accepted = 0;
let refusedForGood = 0;
let triedAgain = 0;
while (!existsSync(stop)) {
  const mail = {
    from: 'bob@partner.example',
    to: 'alice@firm.example',
    subject: String(accepted),
    text: 'still there?',
  };
  try {
    await client.sendMail(mail);
    accepted += 1;
    writeFileSync(`${stop}.new`, String(accepted));
    renameSync(`${stop}.new`, `${stop}.begun`);
  } catch (error) {
    if (error.responseCode >= 500) refusedForGood += 1;
    triedAgain += 1;
  }
  await sleep(50);
}
const own = () => [...arrived.keys()].filter((id) => id !== undefined).length;
for (const end = Date.now() + SETTLE_MS; own() < accepted && Date.now() < end;) await sleep(200);
sink.close();
const twice = [...arrived.values()].filter((times) => times > 1).length;
console.log(JSON.stringify({ accepted, arrived: own(), twice, refusedForGood, triedAgain }));
process.exit(0);
