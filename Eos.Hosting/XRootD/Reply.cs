using System.Buffers.Binary;
using System.Text;
using Eos.Kernel;

namespace Eos.Host.XRootD;

/// <summary>Represents an XRootD response without its stream id.</summary>
/// <param name="Data">
/// The bytes that follow the body and are excluded from its length. Only status responses have them.
/// </param>
internal sealed record Reply(ResponseStatus Status, ReadOnlyMemory<byte> Body, ReadOnlyMemory<byte> Data = default)
{
    public static readonly Reply Done = new(ResponseStatus.Ok, default);

    public static Reply Ok(ReadOnlyMemory<byte> body) => new(ResponseStatus.Ok, body);

    /// <summary>Creates a NUL-terminated text response, the format that clients expect for most requests.</summary>
    public static Reply Text(string text) => Ok(Encoding.UTF8.GetBytes(text + "\0"));

    public static Reply Error(RootError number, string text) => Error(number, text, RootErrors.MessageOf(number));

    public static Reply Error(Errno why, string text) => Error(RootErrors.NumberOf(why), text, why.Text());

    /// <summary>Creates a response that makes the client retry the request after a delay.</summary>
    public static Reply Wait(int seconds, string text) => new(ResponseStatus.Wait, NumberAndText(seconds, text + "\0"));

    /// <param name="query">Keys that override those of the request's query. Values are not escaped.</param>
    public static Reply Redirect(string host, int port, string query = "") =>
        new(ResponseStatus.Redirect, NumberAndText(port, query.Length > 0 ? $"{host}?{query}" : host));

    /// <param name="stat">The file status, or null if the client did not request it.</param>
    public static Reply Opened(uint handle, string? stat)
    {
        const int compressionLength = 8;
        var described = stat is null ? [] : new byte[compressionLength].Concat(Encoding.ASCII.GetBytes(stat + "\0"));
        var body = new byte[4];
        BinaryPrimitives.WriteUInt32BigEndian(body, handle);
        return Ok((byte[])[.. body, .. described]);
    }

    /// <summary>Announces a delayed response (see <see cref="AsAttention"/>) within the given time.</summary>
    public static Reply WaitForResponse(int seconds) =>
        new(ResponseStatus.WaitResponse, NumberAndText(seconds, "in progress\0"));

    /// <summary>Returns this redirect with an additional query key. The redirect must already have a query.</summary>
    public Reply WithKey(string key, string value) =>
        this with
        {
            Body = (byte[])[.. Body.Span, .. Encoding.UTF8.GetBytes($"&{key}={value}")],
        };

    /// <summary>Wraps this response as the delayed response to the request with the given stream id.</summary>
    public Reply AsAttention(ushort stream)
    {
        const int delayedAnswer = 5008;
        const int headLength = 16;
        var body = new byte[headLength + Body.Length];
        BinaryPrimitives.WriteInt32BigEndian(body, delayedAnswer);
        ResponseWriter.WriteHeader(body.AsSpan(8), stream, Status, Body.Length);
        Body.Span.CopyTo(body.AsSpan(headLength));
        return new Reply(ResponseStatus.Attention, body, Data);
    }

    /// <summary>
    /// Creates an error with the lower-case strerror text, as XRootD does. Errnos share numbers, so programs match it.
    /// </summary>
    private static Reply Error(RootError number, string text, string line)
    {
        line = line.ToLowerInvariant();
        var whole = text.Contains(line, StringComparison.Ordinal) ? text : $"{text}; {line}";
        return new Reply(ResponseStatus.Error, NumberAndText((int)number, whole + "\0"));
    }

    private static byte[] NumberAndText(int number, string text)
    {
        var body = new byte[4 + Encoding.UTF8.GetByteCount(text)];
        BinaryPrimitives.WriteInt32BigEndian(body, number);
        Encoding.UTF8.GetBytes(text, body.AsSpan(4));
        return body;
    }
}
