/** Compiles a case-insensitive wildcard pattern such as `mail-*.example.org`. Matching takes linear time on any input. */

export function compileTextPattern(pattern: string): (text: string) => boolean {
  const [first = '', ...parts] = pattern.toLowerCase().split(/\*+/);
  const last = parts.pop();
  return (input) => {
    const text = input.toLowerCase();
    if (last === undefined) return text === first;
    if (!text.startsWith(first) || !text.endsWith(last)) return false;
    let offset = first.length;
    for (const part of parts) {
      const found = text.indexOf(part, offset);
      if (found < 0) return false;
      offset = found + part.length;
    }
    return offset + last.length <= text.length;
  };
}
