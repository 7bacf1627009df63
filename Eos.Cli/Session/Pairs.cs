using System.Globalization;
using System.Text;
using System.Text.Encodings.Web;
using System.Text.Json;
using Eos.Kernel;

namespace Eos.Cli;

/// <summary>
/// Represents a machine-readable record of ordered key-value pairs, printed as `key=value …` or as a JSON object.
/// </summary>
internal sealed class Pairs
{
    private const string LengthOf = "keylength.";
    private static readonly JsonWriterOptions Json = new()
    {
        Indented = true,
        Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };
    private readonly List<(string Key, string Text, Kind Kind)> _pairs = [];

    private enum Kind
    {
        Text = 0,
        Number = 1,

        /// <summary>Of this product, not of a user: printed as it stands.</summary>
        Token = 2,

        /// <summary>In quotes always.</summary>
        Quoted = 3,
    }

    /// <summary>EOS prints the record as a row of a table: with %20 for blanks in values.</summary>
    public bool IsRow { get; init; }

    public Pairs Add(string key, string value) => Put(key, value, Kind.Text);

    public Pairs AddAll(IEnumerable<KeyValuePair<string, string>> pairs) =>
        pairs.Aggregate(this, (all, pair) => all.Add(pair.Key, pair.Value));

    public Pairs Add(string key, ulong value) => Put(key, value.ToString(CultureInfo.InvariantCulture), Kind.Number);

    public Pairs Add(string key, long value) => Put(key, value.ToString(CultureInfo.InvariantCulture), Kind.Number);

    public Pairs Add(string key, double value) =>
        Put(key, value.ToString("0.00", CultureInfo.InvariantCulture), Kind.Number);

    /// <summary>A number that is text already.</summary>
    public Pairs AddNumber(string key, string text) => Put(key, text, Kind.Number);

    /// <summary>A word of this product that may have quotes of its own, such as an entity tag.</summary>
    public Pairs AddToken(string key, string text) => Put(key, text, Kind.Token);

    /// <summary>A value that EOS puts in quotes whatever it is.</summary>
    public Pairs AddQuoted(string key, string text) => Put(key, text, Kind.Quoted);

    /// <summary>
    /// One line: pairs separated by blanks. A name behind its own `keylength` has so many bytes and no quotes; for
    /// other texts see <see cref="PlainText"/>.
    /// </summary>
    public string Line()
    {
        var line = new StringBuilder();
        for (var i = 0; i < _pairs.Count; i++)
        {
            var (key, text, kind) = _pairs[i];
            if (line.Length > 0)
                line.Append(' ');
            if (i + 1 < _pairs.Count && key == LengthOf + _pairs[i + 1].Key)
            {
                var name = PlainText.Name(_pairs[++i].Text);
                line.Append(
                    CultureInfo.InvariantCulture,
                    $"{key}={Encoding.UTF8.GetByteCount(name)} {_pairs[i].Key}={name}"
                );
                continue;
            }
            line.Append(PlainText.Cell(key))
                .Append('=')
                .Append(
                    kind switch
                    {
                        Kind.Number or Kind.Token => text,
                        Kind.Quoted => PlainText.Quoted(text),
                        _ when IsRow => PlainText.Cell(text),
                        _ => PlainText.Value(text),
                    }
                );
        }
        return line.ToString();
    }

    public void WriteTo(Utf8JsonWriter json)
    {
        json.WriteStartObject();
        foreach (var (key, text, kind) in _pairs)
        {
            json.WritePropertyName(key);
            if (kind == Kind.Number)
                json.WriteRawValue(text);
            else
                json.WriteStringValue(text);
        }
        json.WriteEndObject();
    }

    /// <summary>The JSON text of whatever <paramref name="write"/> writes.</summary>
    public static string JsonText(Action<Utf8JsonWriter> write)
    {
        using var bytes = new MemoryStream();
        using (var json = new Utf8JsonWriter(bytes, Json))
            write(json);
        return Encoding.UTF8.GetString(bytes.GetBuffer(), 0, (int)bytes.Length);
    }

    /// <summary>EOS's frame around the answer of a command: `{"errormsg":…,"result":[…],"retc":"n"}`.</summary>
    public static string Envelope(IEnumerable<Pairs> rows, int code = 0, string message = "") =>
        JsonText(json =>
        {
            json.WriteStartObject();
            json.WriteString("errormsg", message);
            json.WriteStartArray("result");
            foreach (var row in rows)
                row.WriteTo(json);
            json.WriteEndArray();
            json.WriteString("retc", code.ToString(CultureInfo.InvariantCulture));
            json.WriteEndObject();
        });

    private Pairs Put(string key, string text, Kind kind)
    {
        _pairs.Add((key, text, kind));
        return this;
    }
}
