using System.Collections.Immutable;
using System.ComponentModel;
using Eos.Api;
using Eos.Kernel;
using Eos.Wire;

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
    [Message("gw.admin")]
    public sealed partial record Administer(
        Head Head,
        [Field(2)] string Noun,
        [Field(3)] string Verb,
        [Field(4, As = nameof(GatewayWire.LineCodec))] ImmutableArray<string> Arguments,
        [Field(5)] ImmutableSortedDictionary<string, string> Options,
        [Field(6)] ulong From = 0
    ) : IRequest
    {
        /// <summary>Whether the client returns a part's <see cref="Report.Cursor"/>. Earlier releases do not.</summary>
        [Field(7)]
        internal bool AcceptsCursor { get; init; }

        /// <summary>The <see cref="Report.Cursor"/> of the previous part, or empty to start.</summary>
        [Field(8)]
        internal string Cursor { get; init; } = "";

        /// <summary>The max number of records of a page, or 0 if the client reads the whole report.</summary>
        [Field(9)]
        internal uint Limit { get; init; }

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
    [Message("gw.r.report")]
    public sealed partial record Report(
        OpId Op,
        [Field(2)] ImmutableArray<AdminRecord> Records,
        [Field(3, As = nameof(GatewayWire.LineCodec))] ImmutableArray<string> Lines,
        [Field(4)] ulong Next = 0
    ) : IMade
    {
        /// <inheritdoc cref="IMade"/>
        [Field(5)]
        internal string Warning { get; init; } = "";

        /// <summary>The opaque position of the next part, or empty. It can be set while <c>Next</c> is 0.</summary>
        [Field(6)]
        internal string Cursor { get; init; } = "";

        /// <summary>Whether the node has read the request's cursor. Clients and consoles of 0.7.0 check it.</summary>
        [Field(7)]
        internal bool UsesCursor { get; init; }

        string IMade.Warning => Warning;
    }

    /// <summary>Redirects the client to another instance (<c>route link</c>). Nothing was changed.</summary>
    /// <param name="Port">The client port of the other instance.</param>
    /// <param name="HttpPort">The HTTP port of the other instance, or 0 if the rule names none.</param>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.r.elsewhere")]
    public sealed partial record Elsewhere(
        OpId Op,
        [Field(2)] string Path,
        [Field(3)] string Host,
        [Field(4)] int Port,
        [Field(5)] int HttpPort
    ) : IFinal
    {
        /// <summary>The error of the read that an access rule redirects, or <c>None</c> for other redirects.</summary>
        [Field(6)]
        internal Errno Why { get; init; }
    }

    /// <summary>Indicates that a stall rule applies. Retry with the same operation id after the pause.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    [Message("gw.r.stalled")]
    public sealed partial record Stalled(
        OpId Op,
        [Field(2, As = nameof(Stalled.PauseField))] TimeSpan Pause,
        [Field(3)] string Text
    ) : IReply
    {
        /// <summary>The errno to fail with if waiting is pointless, as for a banned user; otherwise none.</summary>
        [Field(4)]
        public Errno Why { get; init; }

        private static void PauseField(FieldWriter w, int field, TimeSpan value) => w.UInt(field, (ulong)value.Ticks);

        private static TimeSpan PauseField(FieldReader r, int field) => new((long)r.UInt(field));
    }

    /// <summary>Represents one row of a report as key-value pairs in a fixed order.</summary>
    [Wire("admin-record")]
    public sealed partial record AdminRecord([Field(1)] ImmutableArray<AdminPair> Pairs)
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
    [Wire("admin-pair")]
    public readonly partial record struct AdminPair(
        [Field(1)] string Key,
        [Field(2)] string Value,
        [Field(3)] bool IsNumber
    );
}
