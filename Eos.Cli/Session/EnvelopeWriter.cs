using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.Json;

namespace Eos.Cli;

/// <summary>Writes EOS's JSON envelope in batches of rows. Nothing is written before the first batch.</summary>
internal sealed class EnvelopeWriter : IDisposable
{
    private readonly ArrayBufferWriter<byte> _bytes = new();
    private readonly TextWriter _output;
    private readonly Utf8JsonWriter _json;

    public EnvelopeWriter(TextWriter output, string message = "")
    {
        _output = output;
        _json = new Utf8JsonWriter(_bytes, Pairs.Json);
        _json.WriteStartObject();
        _json.WriteString("errormsg", message);
        _json.WriteStartArray("result");
    }

    public void Add(IEnumerable<Pairs> rows)
    {
        foreach (var row in rows)
            row.WriteTo(_json);
        Flush();
    }

    public void End(int code)
    {
        _json.WriteEndArray();
        _json.WriteString("retc", code.ToString(CultureInfo.InvariantCulture));
        _json.WriteEndObject();
        Flush();
    }

    public void Dispose() => _json.Dispose();

    private void Flush()
    {
        _json.Flush();
        _output.Write(Encoding.UTF8.GetString(_bytes.WrittenSpan));
        _bytes.ResetWrittenCount();
    }
}
