using Eos.Kernel;

namespace Eos.Host.XRootD.Commands;

/// <summary>A command from a client of CERN's EOS: key-value pairs, one of which may hold a protobuf message.</summary>
internal sealed class ClientCommand
{
    private const string Message = "mgm.cmd.proto";

    private readonly CommandKeys _keys;
    private readonly ProtobufFields? _message;

    /// <exception cref="EosException">EINVAL: the protobuf message is malformed.</exception>
    public ClientCommand(string query)
    {
        _keys = new CommandKeys(query);
        if (_keys[Message] is { Length: > 0 } message)
            _message = ProtobufFields.Parse(FromBase64(message));
        Form = _message is null
            ? new ConsoleResponseEncoder(true, FormatOf(_keys["mgm.format"]), NamesOf(_keys))
            : ConsoleResponseEncoder.ForProtobuf((ConsoleResponseFormat)_message.UInt(MessageCommands.Format));
    }

    public ConsoleResponseEncoder Form { get; }

    /// <summary>Returns the equivalent <c>eos</c> command line, with the global options first.</summary>
    /// <exception cref="EosException">
    /// EINVAL: an argument is missing. ENOTSUP: servers do not run the command.
    /// </exception>
    public IReadOnlyList<string> Arguments()
    {
        var command = _message is null ? KeyedCommands.Parse(_keys) : MessageCommands.Parse(_message);
        var comment = _message is null ? _keys.Text("mgm.comment") : _message.Text(MessageCommands.Comment);
        return
        [
            .. Form.Format == ConsoleResponseFormat.Json ? ["-j"] : Array.Empty<string>(),
            .. comment.Length > 0 ? [$"--comment={comment}"] : Array.Empty<string>(),
            .. command.All,
        ];
    }

    /// <summary>Decodes text that has the prefix <c>base64:</c>, and returns other text unchanged.</summary>
    /// <exception cref="EosException">EINVAL: the encoding is invalid.</exception>
    public static string Decode(string text)
    {
        const string encoded = "base64:";
        return text.StartsWith(encoded, StringComparison.Ordinal)
            ? Request.TextOf(FromBase64(text[encoded.Length..]))
            : text;
    }

    private static byte[] FromBase64(string text)
    {
        var bytes = new byte[text.Length];
        return Convert.TryFromBase64String(text, bytes, out var length)
            ? bytes[..length]
            : throw new EosException(Errno.Invalid, "the command contains invalid base64");
    }

    private static ConsoleResponseFormat FormatOf(string name) =>
        name switch
        {
            "json" => ConsoleResponseFormat.Json,
            "fuse" => ConsoleResponseFormat.Plain,
            _ => ConsoleResponseFormat.Text,
        };

    private static string[] NamesOf(CommandKeys keys) =>
        keys["mgm.subcmd"] is { Length: > 0 } below ? [keys["mgm.cmd"], below] : [keys["mgm.cmd"]];
}
