/** `mail-*.example.org` as a test for a whole text, without case; `*` stands for any text. Linear, whatever strangers write. */
export function textPattern(pattern: string): (text: string) => boolean {
  const [first = '', ...parts] = pattern.toLowerCase().split(/\*+/);
  const last = parts.pop();
  return (given) => {
    const text = given.toLowerCase();
    if (last === undefined) return text === first;
    if (!text.startsWith(first) || !text.endsWith(last)) return false;
    let at = first.length;
    for (const part of parts) {
      const found = text.indexOf(part, at);
      if (found < 0) return false;
      at = found + part.length;
    }
    return at + last.length <= text.length;
  };
}
