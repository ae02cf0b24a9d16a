// PostgreSQL's types with values that JSON or JavaScript handle badly, as SQL literals.

export type Sample = { readonly type: string; readonly values: readonly string[] };

export const typesSql = `CREATE EXTENSION hstore;
  CREATE TYPE mood AS ENUM ('', 'a "b"', 'null');
  CREATE TYPE parcel AS (weight numeric, at timestamptz, doc jsonb, labels hstore, ids bigint[]);
  CREATE DOMAIN amount AS numeric CHECK (VALUE <> 13);
  CREATE DOMAIN document AS jsonb;
  CREATE DOMAIN draft AS document;
  CREATE DOMAIN grid AS int[]`;

const texts = ["", " ", "null", "NULL", '"\\{,}', "\ufeff\u2028\n\t😀", "1234567890123456789"];
const floats = ["NaN", "Infinity", "-Infinity", "-0", "0.1", "1e-37", "16777216", "3.4028235e38"];
const decimals = ["1.50", "0.000", "NaN", "12.345678901234567891", "-1e400", "1e-400", "1e21"];
const instants = ["infinity", "-infinity", "0044-03-15 12:00 BC", "2031-01-01 00:00:00.000001"];
const documents = [
  ...["null", '"null"', '""', "[]", "{}", "[1, 2]", "[[1], [2, 3]]", "[null]", "1.0", "-0"],
  ...['{"b": 1.50, "2": null,  "1": [1e400, 1e-400]}', '{"a": 1, "a": 2, "__proto__": {}}'],
  ...["12345678901234567890", '"12345678901234567890"', '["\\u00e9\\"\\\\", 0.1e1]'],
  '{"n": 9007199254740993, "s": "9007199254740993", "9007199254740993": 1}',
];
const parcels = [
  "(,,,,)",
  '(1.50,2031-01-01 10:00,null,"a=>NULL","[0:1]={9007199254740993,NULL}")',
  '(12.345678901234567891,infinity,"[12345678901234567890]","",{})',
];

const literals: Readonly<Record<string, readonly string[]>> = {
  boolean: ["true", "false"],
  smallint: ["-32768", "0"],
  integer: ["2147483647", "-2147483648"],
  bigint: ["9223372036854775807", "-9223372036854775808", "9007199254740993", "7"],
  oid: ["4294967295"],
  real: floats,
  "double precision": [...floats, "5e-324", "1.7976931348623157e308", "0.30000000000000004"],
  numeric: decimals,
  "numeric(38, 18)": ["1.5", "-99999999999999999999.999999999999999999"],
  amount: decimals,
  money: ["-92233720368547758.08", "0.01"],
  text: texts,
  "varchar(19)": texts,
  "char(19)": texts,
  name: texts,
  '"char"': ["a", ""],
  bytea: ["", "\\x00ff5c22"],
  "bit(3)": ["010"],
  varbit: ["", "0001"],
  date: [...instants, "5874897-12-31"],
  timestamp: [...instants, "294276-12-31 23:59:59.999999"],
  timestamptz: [...instants, "1880-01-01 00:00", "2031-06-01 12:00+05:45"],
  time: ["24:00", "00:00:00.000001"],
  timetz: ["24:00-15:59", "10:00"],
  interval: ["-178000000 years", "1 mon -1 day 00:00:00.000001", "24:00", "1 day"],
  uuid: ["00000000-0000-0000-0000-00000000000A"],
  inet: ["192.0.2.1/24", "::ffff:192.0.2.1"],
  cidr: ["192.0.2.0/24"],
  macaddr: ["08:00:2b:01:02:03"],
  macaddr8: ["08:00:2b:01:02:03:04:05"],
  point: ["(-0,NaN)", "(0.1,1e300)"],
  line: ["{1,-1,0.1}"],
  lseg: ["[(0,0),(0.1,1)]"],
  box: ["(0,0),(0.1,1)"],
  path: ["[(0,0),(1,1)]", "((0,0),(1,1))"],
  polygon: ["((0,0),(1,1),(0.1,2))"],
  circle: ["<(0,0),0.1>"],
  tsvector: ["", "'a''b':1A 'c\\\\d':2"],
  tsquery: ["a:* & !(b <2> c)"],
  jsonpath: ['strict $."a b"[*] ? (@ > 1.50)'],
  pg_lsn: ["FFFFFFFF/FFFFFFFF"],
  int2vector: ["1 2", ""],
  int8range: ["empty", "[9007199254740993,)"],
  numrange: ["(1.50,12.345678901234567891]"],
  daterange: ["[2031-01-01,infinity)"],
  tsrange: ["(,2031-01-01 10:00)"],
  tstzrange: ["[2031-01-01 10:00,2031-01-02 10:00+02)"],
  tstzmultirange: ["{}", "{[2031-01-01,2031-01-02), [2032-01-01,)}"],
  json: [...documents, '"\\u0000"', '"\\ud800"', "1e999999"],
  jsonb: documents,
  draft: documents,
  hstore: ["", 'a=>NULL, NULL=>"NULL"', '"\\""=>"\\\\", 2=>12345678901234567890, 1=>""'],
  mood: ["", 'a "b"', "null"],
  parcel: parcels,
  grid: ["{}", "[-1:0][2:2]={{1},{NULL}}"],
};

export const scalars: readonly Sample[] = Object.entries(literals).map(([type, all]) => {
  return { type, values: all.map((one) => `'${one.replaceAll("'", "''")}'::${type}`) };
});

/** Arrays with NULL elements, several dimensions and unusual bounds. */
export function arraysOf(
  { type, values }: Sample,
  pick: (all: readonly string[]) => string,
): Sample {
  const one = (): string => pick([...values, `NULL::${type}`]);
  const arrays = [
    "'{}'",
    `ARRAY[${one()}, ${one()}, ${one()}]`,
    `ARRAY[[${one()}, ${one()}], [${one()}, ${one()}]]`,
    `array_fill(${one()}, ARRAY[2], ARRAY[-3])`,
  ];
  return { type: `${type}[]`, values: arrays.map((array) => `${array}::${type}[]`) };
}
