using Eos.Instance;
using Eos.Kernel;
using Eos.Scheduling;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Implements <c>config replicas</c>, which shows or sets the default number of replicas.</summary>
internal static class ReplicaVerbs
{
    public static readonly AdminVerb[] All =
    [
        new("config", "replicas", AdminRight.Root, f => f.Word(0).Length == 0 ? Show(f) : WithCount(f, Set)),
        new("preview", "replicas", AdminRight.Root, f =>
            f.Word(0).Length == 0 ? LimitPreviewOperation.Start(f, _ => Task.CompletedTask) : WithCount(f, Preview)
        ),
    ];

    private static AdminVerdict Show(AdminFacts f)
    {
        var count = f.Settings.UsualIn(f.View).Stripes;
        var isRaising = f.Instance[DefaultReplicas.Section, DefaultReplicas.RaisingKey] is not null;
        var line = $"new files get {Describe(count)}";
        return Rows(
            [AdminRecord.Empty.Add("replicas", (ulong)count).Add("raising", isRaising ? 1ul : 0)],
            [isRaising ? $"{line}; the repair is still raising files that have one" : line]
        );
    }

    private static AdminVerdict WithCount(AdminFacts f, Func<AdminFacts, int, AdminVerdict> decide)
    {
        if (!Digits.TryParse(f.Word(0), out int count) || count is < 1 or > LayoutPolicy.MaxStripes)
            return Refuse(
                Errno.Invalid,
                $"the number of replicas must be 1 to {LayoutPolicy.MaxStripes}, but is '{f.Word(0)}'"
            );
        return Levels.Require(Levels.SafeDefaultsFormat, f.Format, "changing the number of replicas") is { } early
            ? Refuse(early)
            : decide(f, count);
    }

    private static AdminVerdict Preview(AdminFacts f, int count) =>
        LimitPreviewOperation.Start(f, preview => preview.AddReplicasAsync(count));

    private static AdminVerdict Set(AdminFacts f, int count)
    {
        var raising = Revision.None.And(
            DefaultReplicas.Section,
            DefaultReplicas.RaisingKey,
            count > 1 ? $"{f.Now.Seconds}" : null
        );
        List<string> lines = [$"success: new files get {Describe(count)}"];
        if (count > 1)
            lines.Add("files that have one replica get the others in the background; see 'eos health'");

        var request = new PlacementRequest(f.Settings.Usual.Space, count, 0, 0);
        var candidates = Views.ViewRules.Candidates(f.View, f.Now, f.Settings.OfflineAfter);
        if (LayoutWarning.ExplainForUploads(request, candidates) is { Length: > 0 } warning)
            lines.Add($"warning: {warning}");
        return Change(_ => new DefaultReplicas(count, IsInherited: false).AddTo(raising), lines);
    }

    private static string Describe(int count) => count == 1 ? "1 replica" : $"{count} replicas";
}
