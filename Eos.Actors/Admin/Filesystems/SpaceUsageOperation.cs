using Eos.Kernel;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>space usage</c>, a step of <c>df</c> and of the console's overview. It returns a record for each space
/// that can store no file, and one for the <see cref="SpaceHolders"/>.
/// </summary>
internal sealed class SpaceUsageOperation(AdminFacts admin, OperationFacts facts)
    : Operation(admin.Request.Head, admin.Who, facts)
{
    public static readonly AdminVerb[] Verbs =
    [
        new("space", "usage", AdminRight.Administrator, f =>
            AdminVerdict.Run(facts => new SpaceUsageOperation(f, facts))
        ),
    ];

    private static readonly TimeSpan QueryTimeout = TimeSpan.FromSeconds(5);

    protected override async Task<IFinal> RunAsync()
    {
        List<AdminRecord> records = [];
        List<string> lines = [];
        foreach (var space in UploadLayouts.Spaces(Facts))
        {
            if (UploadLayouts.FindObstacle(space, Facts) is not { } obstacle)
                continue;
            records.Add(AdminRecord.Empty.Add("space", space).Add("obstacle", obstacle.Text));
            lines.Add($"No file can be stored in space {space}, because {obstacle.Text}.");
        }

        if (await SpaceHolders.MeasureAsync(Context, Facts, QueryTimeout) is { } held)
        {
            records.Add(
                AdminRecord.Empty.Add("files", held.Files).Add("bins", held.Bins).Add("snapshots", held.Snapshots)
            );
            lines.Add(held.Summary);
            if (SpaceHealth.IsLow(Facts))
                lines.AddRange(held.Steps(Facts));
        }

        return new Report(Op, [.. records], [.. lines]);
    }
}
