/** True for a name that can stand in a Received field and cannot be read as an IP address. */
export const isHostName = (name: string): boolean =>
  /^(?=.{1,253}$)[\w-]+(?:\.[\w-]+)*$/.test(name) && !/^[\d.]+$/.test(name);
