using Eos.Api;
using Eos.Fst;
using Eos.Instance;
using Eos.Kernel;
using Eos.Operations;
using Eos.Roster;
using Eos.Scheduling;
using Eos.Views;
using static Eos.Admin.AdminVerdict;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>Implements the previews that say whether a command would stop uploads.</summary>
internal static class StoragePreviews
{
    public static readonly AdminVerb[] All =
    [
        new("preview", "storage", AdminRight.Root, Storage),
        new("preview", "restart", AdminRight.Root, f =>
            RestartVerbs.ForNode(f, (_, _, node) => Run(facts => new RestartOperation(f, node, facts)))
        ),
        new("preview", "layout", AdminRight.Administrator, f => Run(facts => new LayoutOperation(f, facts))),
    ];

    /// <summary>
    /// Handles <c>preview storage NOUN VERB ARGUMENTS</c>. It evaluates the command itself, and places uploads in the
    /// configuration that would result, so that it needs no knowledge of what the command does.
    /// </summary>
    private static AdminVerdict Storage(AdminFacts f)
    {
        if (f.Request.Arguments is not ["fs" or "node" or "group" or "space" or "geosched", var verb, .. var arguments])
            return Refuse(Errno.Invalid, "preview storage takes a command for filesystems, nodes, groups or spaces");

        var request = f.Request with { Noun = f.Word(0), Verb = verb, Arguments = arguments };
        var verdict = AdminTable.Decide(f with { Request = request });
        if (verdict is No)
            return verdict;

        var revision = verdict is Alter alter ? alter.Revise(f.Instance) : Revision.None;
        return revision.Refusal is { } error ? Refuse(error) : Run(facts => new ChangeOperation(f, revision, facts));
    }

    private static Report ReportOf(OpId op, IEnumerable<string> harms, params IEnumerable<string> notes)
    {
        var harmful = harms.Distinct().ToList();
        string[] lines = [.. harmful.Union(notes).DefaultIfEmpty("no uploads would stop")];
        return new Report(op, [PreviewRecord.Of(lines, harmful.Count > 0)], [.. lines]);
    }

    private sealed class ChangeOperation(AdminFacts admin, Revision revision, OperationFacts facts)
        : Operation(admin.Request.Head, admin.Who, facts)
    {
        private readonly List<string> _harms = [];
        private readonly List<string> _notes = [];

        protected override async Task<IFinal> RunAsync()
        {
            var values =
                from value in revision.Values
                let parts = value.Key.Split(':', 2)
                select (parts[0], parts[1], value.Value);
            var view = admin.View.Apply(ViewConfiguration.Parse(admin.Instance.With(admin.Instance.EditsFor(values))));
            var after = Facts with { View = () => view, Placement = new(Facts.Settings.OfflineAfter) };

            var requests = await UploadLayouts.ReadOthersAsync(Context, Facts);
            foreach (var request in requests)
                Compare(request, request, after);
            foreach (var space in UploadLayouts.Spaces(Facts))
            {
                requests.Add(UploadLayouts.DefaultIn(space, after));
                Compare(UploadLayouts.DefaultIn(space, Facts), requests[^1], after);
            }

            CheckDrains(requests, after);
            return ReportOf(Op, _harms, _notes);
        }

        private static bool IsDraining(ViewState.Heard? fs) =>
            fs?.Report.Status is FstProtocol.ConfigStatus.Drain or FstProtocol.ConfigStatus.DrainDead;

        private void Compare(PlacementRequest old, PlacementRequest request, OperationFacts after)
        {
            var isNewLayout = !UploadLayouts.HaveSameLayout(old, request);
            if (!isNewLayout && UploadOutlook.FindObstacle(old, Facts.Candidates) is not null)
                return;

            var layout = UploadOutlook.LayoutOf(request);
            if (UploadOutlook.FindObstacle(request, after.Candidates) is { } obstacle)
                _harms.Add($"uploads with {layout} to space {request.Space} would stop, because {obstacle.Text}");
            else if (UploadOutlook.DependsOnOneNode(request, after.Candidates))
                (isNewLayout ? _harms : _notes).Add($"afterward, {UploadOutlook.DescribeRisk(request)}");
        }

        /// <summary>A drain moves each copy within its group, and waits for disks that are only offline.</summary>
        private void CheckDrains(List<PlacementRequest> requests, OperationFacts after)
        {
            var candidates = after.Candidates.Select(c => c.AsIfUp()).ToList();
            var groups =
                from fs in after.View().Filesystems.Values
                where IsDraining(fs) && fs.Report.Usage.Replicas > 0
                where !IsDraining(admin.View.Filesystems.GetValueOrDefault(fs.Report.Identity.Id))
                select (fs.Report.Identity.Space, fs.Report.Identity.Group);
            _harms.AddRange(
                from place in groups.Distinct()
                from request in requests
                where request.Space == place.Space
                where Placement.Choose(request with { Group = place.Group }, candidates).Refusal is not null
                select $"the drain could not move files with {UploadOutlook.LayoutOf(request)}, "
                    + $"because group {place.Group} would have too few other disks"
            );
        }
    }

    private sealed class RestartOperation(AdminFacts admin, NodeInfo node, OperationFacts facts)
        : Operation(admin.Request.Head, admin.Who, facts)
    {
        protected override async Task<IFinal> RunAsync() =>
            ReportOf(
                Op,
                from request in await UploadLayouts.ReadAllAsync(Context, Facts)
                where UploadOutlook.FindObstacle(request, Facts.Candidates) is null
                where UploadOutlook.StopsWithout(node.DataAddress, request, Facts.Candidates)
                select $"uploads with {UploadOutlook.LayoutOf(request)} to space {request.Space} would stop "
                    + $"while {node.Name} is stopped"
            );
    }

    /// <summary>Handles <c>preview layout PATH</c>, whose options are the attributes to be set.</summary>
    private sealed class LayoutOperation(AdminFacts admin, OperationFacts facts)
        : Operation(admin.Request.Head, admin.Who, facts)
    {
        protected override async Task<IFinal> RunAsync()
        {
            if (!admin.Request.Options.Keys.Any(LayoutPolicy.Places))
                return ReportOf(Op, []);

            var (path, end) = await ParseAsync(admin.Word(0));
            (var place, end) = end is null ? await GetCachedDirectoryAsync(path) : new(end);
            if (end is not null)
                return end;

            var changed = place.Record with { Attributes = place.Record.Attributes.SetItems(admin.Request.Options) };
            var warning = LayoutWarning.Explain(Facts.QuestionOf(await EffectiveAsync(changed)), Facts.Candidates);
            return ReportOf(Op, warning.Length > 0 ? [warning] : []);
        }
    }
}
