/** Groups are searched in the whole domain above the people, by a reading and by a question alike, unless the user cannot get there. */
import type { DirectoryEnd } from '#node/platform/fetch/port.ts';

/** RFC 4511, appendix A: it is on another server, it is not there for this user, he may not search it. */
const CLOSED = ['10', '32', '50'];

/** Not after a limit, or a fault of a server that it refers to: there are groups then, and people would fall out of them. */
export const isClosed = (end: DirectoryEnd): boolean =>
  end.kind === 'failed' && CLOSED.includes(end.code ?? '') && !end.detail.includes('which it refers to');
