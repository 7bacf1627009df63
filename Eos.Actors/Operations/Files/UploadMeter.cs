using System.Diagnostics.Metrics;
using Eos.Client;

namespace Eos.Operations;

/// <summary>Counts the plans of uploads in the meter <c>Eos.Gateway</c>.</summary>
internal static class UploadMeter
{
    private static readonly string[] Reasons = Array.ConvertAll(Enum.GetNames<UploadReason>(), name =>
        name.ToLowerInvariant()
    );

    private static readonly Counter<long> Uploads = new Meter("Eos.Gateway").CreateCounter<long>(
        "eos_uploads",
        description: "Uploads by their way, and by the reason against a cheaper one"
    );

    public static void Count(UploadPlan plan) =>
        Uploads.Add(1, new("way", LabelOf(plan)), new("reason", Reasons[(int)plan.Reason]));

    /// <summary>Returns the label <c>way</c>, which splits off the direct uploads that a head commits.</summary>
    public static string LabelOf(UploadPlan plan) =>
        plan switch
        {
            { Way: UploadWay.Inline } => "inline",
            { IsHeld: true } => "direct",
            { IsSmall: true } => "batch",
            _ => "chain",
        };
}
