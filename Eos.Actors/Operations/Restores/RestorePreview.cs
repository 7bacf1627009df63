using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Operations;

/// <summary>What a restore from the recycle bin would do.</summary>
/// <param name="Action">The sentence that names what is added or replaced.</param>
/// <param name="Gains">Those who gain read access, or null.</param>
internal sealed record RestorePreview(string Action, string? Gains)
{
    public bool Displaces { get; init; }

    /// <summary>Whether the entry replaces a file, and so gets that file's readers instead of its own.</summary>
    public bool ReplacesFile { get; init; }

    /// <summary>Whether the entry returns private, although it was not.</summary>
    public bool Closes { get; init; }

    /// <summary>Those who can read the replaced file, but not the restored one, or empty.</summary>
    public string Losses { get; init; } = "";

    /// <summary>Those whose shares stop working because the replaced entry goes to the bin, or empty.</summary>
    public string EndedShares { get; init; } = "";

    public static RestorePreview Adding(EosPath path, string? gains) => new($"this adds {path}", gains);

    public static RestorePreview Displacing(EosPath path, KeptEntry kept) =>
        new($"this replaces {path}, which is kept {kept.Description}", null) { Displaces = true };

    public Report ToReport(OpId op)
    {
        string[] sentences =
        [
            Action,
            Closes ? "it comes back private" : "",
            Losses is "" ? "" : $"it is then no longer readable by {Losses}",
            EndedShares is "" ? "" : $"the shares of the replaced entry stop working for {EndedShares}",
            Gains is not null && !Closes ? $"it can then also be read by {Gains}"
            : ReplacesFile ? "nobody gains access"
            : "nobody gains access who did not have it before the deletion",
        ];
        var lines = sentences.Where(line => line is not "").Select(PlainText.OneLine).ToList();
        var isHarmful = Displaces || (Gains is not null && !Closes);
        return new(op, [PreviewRecord.Of(lines, isHarmful)], [.. lines]);
    }
}
