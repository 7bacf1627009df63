using System.Text;
using Eos.Kv;

namespace Eos.Host.Resp;

/// <summary>
/// Serializes state machine replies. For RESP3 clients, arrays are written as maps or sets where Redis would return
/// those types.
/// </summary>
internal static class ReplyText
{
    public static void Write(RespWriter output, Reply reply, Request request)
    {
        if (
            output.Version == RespVersion.Three
            && reply is Reply.ArrayValue array
            && MarkerOf(request[0]) is { } marker
        )
        {
            if (marker == '%')
                output.Map(array.Items.Length / 2);
            else
                output.Set(array.Items.Length);
            foreach (var item in array.Items)
                Write(output, item);
            return;
        }
        Write(output, reply);
    }

    public static void Write(RespWriter output, Reply reply)
    {
        switch (reply)
        {
            case Reply.SimpleString x:
                output.Simple(x.Value);
                break;
            case Reply.ErrorReply x:
                output.Error(x.Message);
                break;
            case Reply.IntegerValue x:
                output.Integer(x.Value);
                break;
            case Reply.BulkString x:
                output.Bulk(x.Value.Span);
                break;
            case Reply.ArrayValue x:
                output.Array(x.Items.Length);
                foreach (var item in x.Items)
                    Write(output, item);
                break;
            default:
                output.Null();
                break;
        }
    }

    private static char? MarkerOf(ReadOnlySpan<byte> name) =>
        Ascii.EqualsIgnoreCase(name, "hgetall") || Ascii.EqualsIgnoreCase(name, "config-getall") ? '%'
        : Ascii.EqualsIgnoreCase(name, "smembers") ? '~'
        : null;
}
