using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Checks that a hard link is registered with its target. A link is registered for as long as it exists, so a mismatch
/// is an error if the link still exists afterwards.
/// </summary>
internal sealed class LinkCheck(IOperationContext context, CheckFindings findings, OperationFacts facts)
{
    /// <summary>The number of attempts; a link may be moved away and back between two reads.</summary>
    private const int MaxAttempts = 3;

    public async Task RunAsync(TreeNode directory, FileEntry link)
    {
        var files = new SharedFiles(DirectorySession.OfRoot(facts, context)) { AvoidsLoading = true };
        SharedFiles.Home? home = null;
        for (var look = 0; look < MaxAttempts; look++)
        {
            home = await files.FindAsync(directory.Id, link.File.Link);
            if (IsCounted(home, directory.Id, link) || !await ExistsAsync(directory.Id, link))
                return;
        }

        var fault = home is null ? "has no target" : $"is not among the names of '{home.File.Name}'";
        findings.AddMismatch(directory, $"has the hard link '{link.Name}', which {fault}");
    }

    private static bool IsCounted(SharedFiles.Home? home, DirectoryId directory, FileEntry link) =>
        home is not null
        && SharedNames.Of(home.File.File) is var names
        && (names.Remote.Contains(link.File.Id) || (home.Directory == directory && names.Local.Contains(link.Name)));

    private async Task<bool> ExistsAsync(DirectoryId directory, FileEntry link) =>
        await context.AskDirectoryAsync(
            new DirectoryProtocol.Lookup(directory, facts.NewOp(), link.Name, null) { InSleep = true }
        )
            is DirectoryProtocol.Found { Entry: FileEntry now }
        && now.File.Id == link.File.Id;
}
