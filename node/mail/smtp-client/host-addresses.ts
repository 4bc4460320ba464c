/**
 * The addresses of a host that an operator named, as the system knows them (also from /etc/hosts).
 *
 * The system looks up in threads that the disk needs, too, and takes half a minute where DNS is silent. So all connections to
 * a host share one question, and after some seconds the addresses of the last answer serve.
 * Errors: those of the look-up; `EAI_AGAIN` when there is no answer in time and none from before.
 */
import { lookup } from 'node:dns/promises';

const PATIENCE_MS = 5000;
const REMEMBERED_MAX = 1000;

export type LookUp = (host: string) => Promise<string[]>;

const system: LookUp = async (host) => (await lookup(host, { all: true })).map(({ address }) => address);

export function hostAddresses(ask: LookUp = system, patienceMs = PATIENCE_MS): LookUp {
  const asked = new Map<string, Promise<string[]>>();
  const last = new Map<string, string[]>();

  function question(host: string): Promise<string[]> {
    const running = asked.get(host);
    if (running) return running;
    const answer = ask(host)
      .then((addresses) => {
        if (last.size >= REMEMBERED_MAX) last.clear();
        last.set(host, addresses);
        return addresses;
      })
      .finally(() => asked.delete(host));
    asked.set(host, answer);
    return answer;
  }

  return async (host) => {
    let timer: NodeJS.Timeout | undefined;
    const late = new Promise<string[]>((resolve, reject) => {
      timer = setTimeout(() => {
        const known = last.get(host);
        if (known) resolve(known);
        else reject(Object.assign(new Error('DNS is silent'), { code: 'EAI_AGAIN' }));
      }, patienceMs);
    });
    return Promise.race([question(host), late]).finally(() => clearTimeout(timer));
  };
}
