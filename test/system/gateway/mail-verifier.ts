/**
 * An independent implementation that creates and verifies DKIM signatures and ARC seals: Debian's dkimpy, using the
 * test's DNS server.
 */
import { spawnSync } from 'node:child_process';

const SCRIPT = `
import sys, json, dkim, dns.resolver
task = json.loads(sys.argv[1])
mail = sys.stdin.buffer.read()
host, port = task['server'].rsplit(':', 1)
resolver = dns.resolver.Resolver(configure=False)
resolver.nameservers, resolver.port = [host], int(port)
def txt(name, timeout=5):
    try:
        answer = resolver.resolve(name.decode() if isinstance(name, bytes) else name, 'TXT', tcp=True)
        return b''.join(answer[0].strings)
    except Exception:
        return None
if task['do'] == 'verify':
    checker = dkim.DKIM(mail)
    count = sum(1 for name, _ in checker.headers if name.lower() == b'dkim-signature')
    def good(i):
        try:
            return bool(dkim.DKIM(mail).verify(idx=i, dnsfunc=txt))
        except dkim.DKIMException:
            return False
    print(json.dumps([good(i) for i in range(count)]))
elif task['do'] == 'arc':
    cv, results, reason = dkim.arc_verify(mail, dnsfunc=txt)
    print(json.dumps({'cv': cv.decode() if cv else 'terminated', 'reason': reason}))
elif task['do'] == 'sign':
    key = task['key'].encode()
    made = dkim.sign(mail, task['selector'].encode(), task['domain'].encode(), key)
    sys.stdout.buffer.write(made + mail)
elif task['do'] == 'seal':
    made = dkim.arc_sign(mail, task['selector'].encode(), task['domain'].encode(), task['key'].encode(), task['name'].encode())
    sys.stdout.buffer.write(b''.join(made) + mail)
`;

function run(task: Readonly<Record<string, string>>, mail: Uint8Array): Buffer {
  const done = spawnSync('/usr/bin/python3', ['-c', SCRIPT, JSON.stringify(task)], { input: mail });
  if (done.status !== 0) throw new Error(`dkimpy: ${done.stderr}`);
  return done.stdout;
}

/** Whether each DKIM-Signature is valid, from the top. */
export const dkimVerdicts = (mail: string, server: string): boolean[] =>
  JSON.parse(run({ do: 'verify', server }, Buffer.from(mail, 'latin1')).toString());

export const arcVerdict = (mail: string, server: string): { cv: string; reason: string } =>
  JSON.parse(run({ do: 'arc', server }, Buffer.from(mail, 'latin1')).toString());

export interface ForeignSigner {
  readonly domain: string;
  readonly selector: string;
  /** PEM, PKCS#1. */
  readonly key: string;
}

export const signedByDkimpy = (mail: Buffer, signer: ForeignSigner): Buffer =>
  run({ do: 'sign', server: '127.0.0.1:1', ...signer }, mail);

/** `name` identifies the authentication results to seal, which must already be in the message. */
export const sealedByDkimpy = (mail: Buffer, signer: ForeignSigner, name: string): Buffer =>
  run({ do: 'seal', server: '127.0.0.1:1', name, ...signer }, mail);
