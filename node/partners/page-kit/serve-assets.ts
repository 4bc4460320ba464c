/** Style and script of pages for partners, and the colour of the organisation. */
import { readFileSync } from 'node:fs';
import type { FastifyInstance } from 'fastify';

const DAY_SECONDS = 86_400;

export function serveAssets(app: FastifyInstance): void {
  const asset = (name: string): Buffer => readFileSync(new URL(`./assets/${name}`, import.meta.url));
  const files = [
    ['portal.css', 'text/css; charset=utf-8', asset('portal.css')],
    ['portal.js', 'text/javascript; charset=utf-8', asset('portal.js')],
  ] as const;
  for (const [name, type, content] of files) {
    app.get(`/${name}`, (_request, reply) =>
      reply.header('cache-control', `public, max-age=${DAY_SECONDS}`).type(type).send(content),
    );
  }
  app.get<{ Params: { colour: string } }>('/look/:colour(^[0-9a-f]{6}$).css', (request, reply) => {
    const { colour } = request.params;
    return reply
      .header('cache-control', `public, max-age=${DAY_SECONDS}`)
      .type('text/css; charset=utf-8')
      .send(`:root{--brand:#${colour};--on-brand:${inkOn(colour)}}\n`);
  });
}

/** Black or white, whichever has the better contrast (WCAG 2.2 §1.4.3, relative luminance). */
function inkOn(colour: string): '#000' | '#fff' {
  const [r = 0, g = 0, b = 0] = [0, 2, 4].map((at) => {
    const value = Number.parseInt(colour.slice(at, at + 2), 16) / 255;
    return value <= 0.04045 ? value / 12.92 : ((value + 0.055) / 1.055) ** 2.4;
  });
  const luminance = 0.2126 * r + 0.7152 * g + 0.0722 * b;
  return (luminance + 0.05) / 0.05 > 1.05 / (luminance + 0.05) ? '#000' : '#fff';
}
