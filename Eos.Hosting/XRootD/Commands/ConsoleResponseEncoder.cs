using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Eos.Host.XRootD.Commands;

/// <summary>The output format of a command response. The values are those of CERN's EOS.</summary>
internal enum ConsoleResponseFormat
{
    Text = 0,
    Json = 1,
    Http = 2,

    /// <summary>Only the command's standard output.</summary>
    Plain = 3,
}

/// <summary>Encodes a command response in the form that a client of CERN's EOS expects.</summary>
/// <param name="IsSealed">Whether the client splits at every <c>&amp;</c>, not only at field names.</param>
/// <param name="Names">The path of nested property names under which JSON output holds the result.</param>
internal sealed record ConsoleResponseEncoder(bool IsSealed, ConsoleResponseFormat Format, params string[] Names)
{
    private const string Result = "result";

    /// <summary>Returns the encoding for commands that arrive as protobuf messages.</summary>
    public static ConsoleResponseEncoder ForProtobuf(ConsoleResponseFormat format) => new(false, format, Result);

    /// <param name="printed">The command's output, already escaped unless it is JSON.</param>
    public byte[] Write(ReadOnlyMemory<byte> printed, string errors, int code)
    {
        var end = IsSealed ? "\n" : "";
        if (Format == ConsoleResponseFormat.Plain)
            return [.. printed.Span, .. Encoding.UTF8.GetBytes(printed.Span.EndsWith("\n"u8) ? "" : end)];
        if (Format == ConsoleResponseFormat.Json)
        {
            var json = ToJson(printed, errors, code);
            if (IsSealed)
                return Encoding.UTF8.GetBytes($"mgm.proc.json={ConsoleOutputWriter.Seal(json)}{end}");
            printed = Encoding.UTF8.GetBytes(json);
        }
        var problems = IsSealed ? ConsoleOutputWriter.Seal(errors) : errors;
        var rest = string.Create(
            CultureInfo.InvariantCulture,
            $"&mgm.proc.stderr={problems}&mgm.proc.retc={code}{end}"
        );
        return [.. "mgm.proc.stdout="u8, .. printed.Span, .. Encoding.UTF8.GetBytes(rest)];
    }

    /// <summary>
    /// Returns the envelope <c>{"errormsg":…,"ls":[…],"retc":"0"}</c>, with the result under the name that EOS uses.
    /// Text output becomes an array of lines. JSON with its own structure, as from <c>fileinfo</c>, is unchanged.
    /// </summary>
    private string ToJson(ReadOnlyMemory<byte> printed, string errors, int code)
    {
        var text = Encoding.UTF8.GetString(printed.Span);
        var isJson = text.StartsWith('{') || text.StartsWith('[');
        if (isJson && Names is [Result])
            return text;
        if (!isJson)
            return CreateEnvelope(errors, RowsOf(text), code.ToString(CultureInfo.InvariantCulture));
        try
        {
            return
                JsonNode.Parse(text) is JsonObject frame
                && frame.Remove(Result, out var rows)
                && frame["retc"] is { } exit
                ? CreateEnvelope((string?)frame["errormsg"] ?? "", rows, (string?)exit ?? "")
                : text;
        }
        catch (JsonException)
        {
            return text; // The output consists of several JSON documents.
        }
    }

    private string CreateEnvelope(string errors, JsonNode? result, string code)
    {
        foreach (var name in Names.Skip(1).Reverse())
            result = new JsonObject { [name] = result };
        var frame = new JsonObject
        {
            ["errormsg"] = errors,
            [Names[0]] = result,
            ["retc"] = code,
        };
        return frame.ToJsonString(Relaxed);
    }

    private static JsonArray RowsOf(string lines) =>
        [
            .. lines
                .Split('\n', StringSplitOptions.RemoveEmptyEntries)
                .Select(line => (JsonNode)new JsonObject { ["line"] = line }),
        ];

    private static readonly JsonSerializerOptions Relaxed = new()
    {
        Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping,
    };
}
