using Eos.Kernel;
using Eos.Operations;
using Eos.Views;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>fsck</c>. Its report is assembled from the pages of <c>health files</c> and <c>fsck strays</c>.
/// </summary>
internal static class FsckVerbs
{
    public static readonly AdminVerb[] All =
    [
        new("fsck", "stat", AdminRight.Administrator, Describe),
        new("fsck", "config", AdminRight.Root, f => ServiceVerbs.Configure("fsck", $"{f.Word(0)}={f.Word(1)}")),
        new("fsck", "repair", AdminRight.Root, Repair),
        new("fsck", "strays", AdminRight.Administrator, f =>
            Run(facts => new StraysOperation(f, cleans: false, facts))
        ),
        new("fsck", "clean_orphans", AdminRight.Root, Clean),
    ];

    private static AdminVerdict Describe(AdminFacts f)
    {
        (string Key, string Label, string Value)[] rows =
        [
            ("collection_thread", "collection thread status", Text("collect")),
            ("repair_thread", "repair thread status", Text("repair")),
            ("repair_category", "repair category", Text("repair-category")),
            ("best_effort", "best effort", Text("best-effort")),
        ];
        var record = rows.Aggregate(AdminRecord.Empty.Add("timestamp", (ulong)f.Now.Seconds), (some, row) =>
            some.Add(row.Key, row.Value)
        );
        return Rows([record], rows.Select(row => $"Info: {row.Label, -24} -> {row.Value}"));

        string Text(string key) => ServiceKeys.Text(f.Instance, $"fsck.{key}");
    }

    private static AdminVerdict Repair(AdminFacts f) =>
        ServiceKeys.IsOn(f.Instance, "repair.status")
            ? Run(facts => new SubmitOperation(
                f,
                RunnerProtocol.Repair,
                $"fxid:{f.Word(0)}",
                _ => ("verify and repair", null),
                facts
            ))
            : Refuse(Errno.Invalid, "the repair service is off; run 'service config repair status=on'");

    private static AdminVerdict Clean(AdminFacts f) =>
        ServiceKeys.IsOn(f.Instance, "fsck.collect")
            ? Run(facts => new StraysOperation(f, cleans: true, facts))
            : Refuse(Errno.Invalid, "fsck is off: run 'fsck config collect on'");
}
