using System.ComponentModel;

namespace Eos.Scheduling;

/// <summary>
/// Creates the warning for a layout that new files can't use yet, or that is less redundant than it should be.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class LayoutWarning
{
    /// <summary>Returns the warning, or an empty string if a new file could be placed properly now.</summary>
    public static string Explain(LayoutQuestion question, IReadOnlyCollection<Candidate> candidates)
    {
        var (choice, refusal) = LayoutPolicy.FindSpace(question);
        if (refusal is not null)
            return FormatWarning(refusal.Text);
        var request = PlacementRequest.For(choice.Space, choice.Layout, 0, 0) with { Group = choice.Group };
        return ExplainForUploads(request, candidates);
    }

    /// <summary>Also warns if uploads with the layout would not survive the failure of a node.</summary>
    internal static string ExplainForUploads(PlacementRequest request, IReadOnlyCollection<Candidate> candidates)
    {
        var warning = Explain(request, candidates);
        return warning.Length == 0 && UploadOutlook.DependsOnOneNode(request, candidates)
            ? UploadOutlook.DescribeRisk(request)
            : warning;
    }

    /// <inheritdoc cref="Explain(LayoutQuestion, IReadOnlyCollection{Candidate})"/>
    public static string Explain(PlacementRequest request, IReadOnlyCollection<Candidate> candidates)
    {
        if (request.Parities == 0)
            return Placement.Shortage(request, candidates) is { } shortage ? FormatWarning(shortage) : "";
        var (chosen, refusal) = Placement.Choose(request, candidates);
        return refusal is not null ? FormatWarning(refusal.Text) : Placement.Weakness(request, chosen, candidates);
    }

    private static string FormatWarning(string why) => $"no file can currently be stored with these settings: {why}";
}
