using System.Collections.Immutable;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using Eos.Scheduling;
using Eos.Views;

namespace Eos.Admin;

/// <summary>Finds the layouts that uploads use: the default of each space, and those of the stored files.</summary>
internal static class UploadLayouts
{
    private const string KeyPrefix = "layout";

    /// <summary>Returns the space of files whose directory names none.</summary>
    public static string MainSpace(OperationFacts facts) =>
        LayoutPolicy.FindSpace(facts.QuestionOf(ImmutableDictionary<string, string>.Empty)).Choice.Space;

    /// <summary>Returns the spaces that have disks, sorted by name, or else the main space.</summary>
    public static IEnumerable<string> Spaces(OperationFacts facts) =>
        facts
            .View()
            .Spaces.Keys.Where(name => name != FsPlaces.Spare)
            .DefaultIfEmpty(MainSpace(facts))
            .Order(StringComparer.Ordinal);

    /// <summary>Returns how a file is stored whose directory names only the space.</summary>
    public static (LayoutChoice Choice, Refusal? Refusal) ChoiceIn(string space, OperationFacts facts)
    {
        var own = ImmutableSortedDictionary<string, string>.Empty.Add("sys.forced.space", space);
        var attributes = SpaceAttributes.Over(own, facts.View().Configuration.Attributes(space));
        return LayoutPolicy.FindSpace(facts.QuestionOf(attributes));
    }

    /// <summary>Returns the request for an empty file with the default layout of a space.</summary>
    public static PlacementRequest DefaultIn(string space, OperationFacts facts)
    {
        var choice = ChoiceIn(space, facts).Choice;
        return PlacementRequest.For(choice.Space, choice.Layout, 0, 0) with { Group = choice.Group };
    }

    /// <summary>Returns why a space takes no file with its default layout, or null if it takes one.</summary>
    public static Refusal? FindObstacle(string space, OperationFacts facts) =>
        ChoiceIn(space, facts).Refusal ?? UploadOutlook.FindObstacle(DefaultIn(space, facts), facts.Candidates);

    /// <summary>Returns the name under which the census counts the files of a layout.</summary>
    public static string KeyOf(string space, LayoutId layout) =>
        $"{KeyPrefix}:{layout.Stripes}:{(layout.IsCoded ? layout.Parities : 0)}:{space}";

    /// <summary>Returns a request for each layout that the census has found, other than the defaults.</summary>
    public static async Task<List<PlacementRequest>> ReadOthersAsync(IOperationContext context, OperationFacts facts)
    {
        var others = new List<PlacementRequest>();
        foreach (var key in (await HealthCounts.ReadCensusAsync(context)).Distinct().Order(StringComparer.Ordinal))
        {
            if (key.Split(':', 4) is not [KeyPrefix, var stripes, var parities, var space])
                continue;

            var request = new PlacementRequest(space, Digits.Parse<int>(stripes) ?? 1, 0, 0)
            {
                Parities = Digits.Parse<int>(parities) ?? 0,
            };
            if (!HaveSameLayout(request, DefaultIn(space, facts)))
                others.Add(request);
        }

        return others;
    }

    /// <summary>Returns a request for the default layout of each space, and for each other layout in use.</summary>
    public static async Task<List<PlacementRequest>> ReadAllAsync(IOperationContext context, OperationFacts facts) =>
        [.. Spaces(facts).Select(space => DefaultIn(space, facts)), .. await ReadOthersAsync(context, facts)];

    public static bool HaveSameLayout(PlacementRequest one, PlacementRequest other) =>
        (one.Replicas, one.Parities) == (other.Replicas, other.Parities);
}
