using System.Diagnostics.Metrics;
using Eos.Client;

namespace Eos.Operations;

/// <summary>Counts the plans of uploads in the meter <c>Eos.Gateway</c>.</summary>
internal static class UploadMeter
{
    private static readonly string[] Ways = LabelsOf<UploadWay>(),
        Reasons = LabelsOf<UploadReason>();

    private static readonly Counter<long> Uploads = new Meter("Eos.Gateway").CreateCounter<long>(
        "eos_uploads",
        description: "Uploads by their way, and by the reason against a cheaper one"
    );

    public static void Count(UploadPlan plan) =>
        Uploads.Add(1, new("way", Ways[(int)plan.Way]), new("reason", Reasons[(int)plan.Reason]));

    private static string[] LabelsOf<T>()
        where T : struct, Enum => Array.ConvertAll(Enum.GetNames<T>(), name => name.ToLowerInvariant());
}
