using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Kernel;

namespace Eos.Gateway;

// Commands of administrators, all in one form: a noun, a verb, words and options, answered by records and lines. A new
// one is a row in a table of `AdminTable`, and no new message.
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
        /// `config save` is `ConfigSave`. The gateway says it only of commands that it knows, so that nobody fills its
        /// statistics with names.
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

    /// <summary>The path is routed (`route link`): another instance has it. Nothing happened here.</summary>
    /// <param name="Port">Where clients of that instance go.</param>
    /// <param name="HttpPort">The same by HTTP.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Elsewhere(OpId Op, string Path, string Host, int Port, int HttpPort) : IFinal;

    /// <summary>A rule holds the caller up: it is to ask again, with the same operation id, after the pause.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public sealed record Stalled(OpId Op, TimeSpan Pause, string Text) : IReply
    {
        /// <summary>Waiting is of no use, as for who is banned: a client that can end does, with this errno.</summary>
        public Errno Why { get; init; }
    }

    /// <summary>Represents one row of a report as key-value pairs in a fixed order.</summary>
    public sealed record AdminRecord(ImmutableArray<AdminPair> Pairs)
    {
        public static readonly AdminRecord Empty = new([]);

        /// <summary>The first value of a key; null: there is none.</summary>
        internal string? this[string key] => Pairs.FirstOrDefault(pair => pair.Key == key).Value;

        public AdminRecord Add(string key, string value) => new(Pairs.Add(new AdminPair(key, value, false)));

        public AdminRecord Add(string key, ulong value) =>
            new(Pairs.Add(new AdminPair(key, value.ToString(System.Globalization.CultureInfo.InvariantCulture), true)));

        /// <summary>With two decimals.</summary>
        public AdminRecord Add(string key, double value) =>
            new(
                Pairs.Add(
                    new AdminPair(key, value.ToString("0.00", System.Globalization.CultureInfo.InvariantCulture), true)
                )
            );

        /// <summary>How often a second something happened in the last so many seconds: `60s=0.05`.</summary>
        public AdminRecord Rate(int seconds, ulong count) => Add($"{seconds}s", (double)count / seconds);
    }

    /// <param name="IsNumber">JSON has it without quotes.</param>
    public readonly record struct AdminPair(string Key, string Value, bool IsNumber);
}
