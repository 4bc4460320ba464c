/** Parts of a command line as it came. Pure. */

/** RFC 5321 §4.1.1: white space before the end of a command line is tolerated. */
export function withoutEndSpace(line: Buffer): Buffer {
  let end = line.length;
  while (end > 0 && (line[end - 1] === 0x20 || line[end - 1] === 0x09)) end -= 1;
  return line.subarray(0, end);
}

export function heloOf(command: Buffer): string {
  return command.toString('utf8').slice(4).trim();
}
