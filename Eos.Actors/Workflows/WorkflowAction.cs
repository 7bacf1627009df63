using System.Collections.Immutable;
using System.Text;
using Eos.Kernel;

namespace Eos.Workflows;

/// <summary>The action defined by the value of an attribute <c>sys.workflow.EVENT.WORKFLOW</c>.</summary>
internal abstract record WorkflowAction
{
    private static readonly string[] Protocols = ["http", "grpc", "qclient", "redis", "activemq"];

    /// <exception cref="EosException">EINVAL if the text is not a valid action.</exception>
    public static WorkflowAction Parse(string text) =>
        text.Split(':', 2) switch
        {
            ["bash", var rest] => ParseProgram(rest.Split(':', 2)),
            ["mail", var rest] => ParseMail(rest.Split(':', 2)),
            ["notify", var rest] => ParseNotice(rest.Split('|')),
            ["proto", ..] => new Tape(),
            _ => throw Invalid("an action must start with bash:, mail:, notify: or proto"),
        };

    public static bool IsTape(string text) => text.Split(':', 2)[0] == "proto";

    private static Program ParseProgram(string[] parts) =>
        parts[0] is "" or "." or ".." || parts[0].Contains('/')
            ? throw Invalid("the program must be the name of a file in the folder of workflow programs, without a path")
            : new Program(parts[0], Split(parts.ElementAtOrDefault(1) ?? ""));

    private static Mail ParseMail(string[] parts) =>
        System.Net.Mail.MailAddress.TryCreate(parts[0], out _)
            ? new Mail(parts[0], (parts.ElementAtOrDefault(1) ?? "").Trim())
            : throw Invalid($"'{parts[0]}' is not a valid mail address");

    private static Notice ParseNotice(string[] parts)
    {
        if (parts is not [var protocol, { Length: > 0 } place, var port, var channel, var timeout])
            throw Invalid("a notification must have the form PROTOCOL|URI|PORT|CHANNEL|MILLISECONDS");
        if (!Protocols.Contains(protocol))
            throw Invalid($"protocol '{protocol}' is not supported; use one of {string.Join(", ", Protocols)}");
        if (protocol == "http" && !place.Contains("://", StringComparison.Ordinal))
            place = $"http://{place}";
        if (
            protocol == "http"
                ? !Uri.TryCreate(place, UriKind.Absolute, out var url) || url.Scheme is not ("http" or "https")
                : Uri.CheckHostName(place) == UriHostNameType.Unknown
        )
            throw Invalid($"'{place}' is not a valid {(protocol == "http" ? "URL" : "host")}");
        if (channel.Any(char.IsControl))
            throw Invalid("the channel name must not contain control characters");
        return new Notice(protocol, place, Number(port, 0, ushort.MaxValue), channel)
        {
            Timeout = TimeSpan.FromMilliseconds(Number(timeout, 2000, 3_600_000)),
        };

        static int Number(string text, int defaultValue, int max) =>
            text.Length == 0 ? defaultValue
            : Digits.TryParse(text, out int n) && n > 0 && n <= max ? n
            : throw Invalid($"'{text}' is not a number from 1 to {max}");
    }

    /// <summary>Splits arguments at whitespace outside quotes. This runs before placeholders are substituted.</summary>
    private static ImmutableArray<string> Split(string text)
    {
        var args = ImmutableArray.CreateBuilder<string>();
        var (arg, quote) = (default(StringBuilder), default(char?));
        foreach (var c in text + " ")
        {
            if (quote is null && char.IsWhiteSpace(c))
            {
                if (arg is not null)
                    args.Add(arg.ToString());
                arg = null;
                continue;
            }
            arg ??= new StringBuilder();
            if (c == quote || (quote is null && c is '"' or '\''))
                quote = quote is null ? c : null;
            else
                arg.Append(c);
        }
        return quote is null ? args.ToImmutable() : throw Invalid("a quote is not closed");
    }

    private static EosException Invalid(string text) => new(Errno.Invalid, text);

    public sealed record Program(string Name, ImmutableArray<string> Arguments) : WorkflowAction;

    public sealed record Mail(string To, string Text) : WorkflowAction;

    /// <param name="Port">The port, or 0 for the protocol's default.</param>
    public sealed record Notice(string Protocol, string Address, int Port, string Channel) : WorkflowAction
    {
        public TimeSpan Timeout { get; init; }

        /// <summary>The bearer token for an HTTP request, or null if there is none.</summary>
        internal string? Token { get; init; }
    }

    /// <summary>Sends the event to the tape system.</summary>
    public sealed record Tape : WorkflowAction;
}
