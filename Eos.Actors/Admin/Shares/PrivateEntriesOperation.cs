using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>preview open PATH</c>, which lists the first of the caller's private entries below a directory. It
/// does not enter a private directory.
/// </summary>
internal sealed class PrivateEntriesOperation(AdminFacts admin, OperationFacts facts)
    : Operation(admin.Request.Head, admin.Who, facts)
{
    private const int MaxListed = 200;

    protected override async Task<IFinal> RunAsync()
    {
        var (path, end) = await ParseAsync(admin.Word(0));
        if (end is not null)
            return end;

        var finder = new TreeOpener(admin.Request.Head, Who, Facts, Context)
        {
            Handling = PrivateHandling.Find,
            MaxPrivate = MaxListed,
        };
        if (await finder.RunAsync(path) is { } failed)
            return failed;

        var records = finder
            .Private.Where(entry => Who.IsRoot || entry.Owner.Uid == Who.Uid)
            .Select(entry =>
                AdminRecord.Empty.Add("path", entry.Path).Add("type", entry.IsDirectory ? "directory" : "file")
            );
        return new Report(Op, [.. records], []);
    }
}
