using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Gateway;

// All administrative commands share one request (noun, verb, arguments, options) and one response (records and lines).
// A new command is a row in `AdminTable`, not a new message.
public static partial class GatewayProtocol
{
    /// <summary>
    /// Requests an administrative command, `noun verb arguments… --options`. The response is a <see cref="Report"/>.
    /// </summary>
    /// <param name="Verb">The verb, or an empty string if the noun needs none.</param>
    /// <param name="From">The position that the previous part of a long report returned, or 0 to start.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Administer(
        Head Head,
        string Noun,
        string Verb,
        ImmutableArray<string> Arguments,
        ImmutableSortedDictionary<string, string> Options,
        ulong From = 0
    ) : IRequest
    {
        /// <summary>
        /// The command name: <c>config save</c> becomes <c>ConfigSave</c>. The gateway uses it only for known commands,
        /// so that callers cannot fill the statistics with arbitrary names.
        /// </summary>
        string IRequest.Command =>
            string.Concat(
                $"{Noun} {Verb}"
                    .Split([' ', '-', '_'], StringSplitOptions.RemoveEmptyEntries)
                    .Select(arg => char.ToUpperInvariant(arg[0]) + arg[1..])
            );

        ImmutableArray<(string Key, string Text)> IRequest.Subject =>
            [("args", string.Join(' ', [Noun, Verb, .. Arguments]))];
    }

    /// <summary>
    /// Carries the result of an administrative command as records for programs and tables, as human-readable lines, or
    /// as both.
    /// </summary>
    /// <param name="Next">The position from which to request more rows, or 0 if there are none.</param>
    public sealed record Report(
        OpId Op,
        ImmutableArray<AdminRecord> Records,
        ImmutableArray<string> Lines,
        ulong Next = 0
    ) : IMade
    {
        /// <inheritdoc cref="IMade"/>
        internal string Warning { get; init; } = "";

        string IMade.Warning => Warning;
    }

    /// <summary>Redirects the client to another instance (<c>route link</c>). Nothing was changed.</summary>
    /// <param name="Port">The client port of the other instance.</param>
    /// <param name="HttpPort">The HTTP port of the other instance.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Elsewhere(OpId Op, string Path, string Host, int Port, int HttpPort) : IFinal;

    /// <summary>Indicates that a stall rule applies. Retry with the same operation id after the pause.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Stalled(OpId Op, TimeSpan Pause, string Text) : IReply
    {
        /// <summary>The errno to fail with if waiting is pointless, as for a banned user; otherwise none.</summary>
        public Errno Why { get; init; }
    }

    /// <summary>Represents one row of a report as key-value pairs in a fixed order.</summary>
    public sealed record AdminRecord(ImmutableArray<AdminPair> Pairs)
    {
        public static readonly AdminRecord Empty = new([]);

        /// <summary>The first value of the key, or null if the record does not contain the key.</summary>
        internal string? this[string key] => Pairs.FirstOrDefault(pair => pair.Key == key).Value;

        public AdminRecord Add(string key, string value) => new(Pairs.Add(new AdminPair(key, value, false)));

        public AdminRecord Add(string key, ulong value) =>
            new(Pairs.Add(new AdminPair(key, value.ToString(System.Globalization.CultureInfo.InvariantCulture), true)));

        /// <summary>Adds a number, formatted with two decimals.</summary>
        public AdminRecord Add(string key, double value) =>
            new(
                Pairs.Add(
                    new AdminPair(key, value.ToString("0.00", System.Globalization.CultureInfo.InvariantCulture), true)
                )
            );

        /// <summary>Adds the rate per second over the last <c>seconds</c> seconds, as in <c>60s=0.05</c>.</summary>
        public AdminRecord Rate(int seconds, ulong count) => Add($"{seconds}s", (double)count / seconds);
    }

    /// <param name="IsNumber">Whether the value is written without quotes in JSON.</param>
    public readonly record struct AdminPair(string Key, string Value, bool IsNumber);
}
