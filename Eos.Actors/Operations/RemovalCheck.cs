using Eos.Api;
using Eos.Identity;
using Eos.Kernel;
using Eos.Namespace;

namespace Eos.Operations;

/// <summary>
/// Checks whether a caller may remove every entry in a tree, stopping at the first denial. The walk runs as root,
/// because versions belong to their files regardless of their directory's permissions. Other entries in a version
/// directory are checked normally.
/// </summary>
internal sealed class RemovalCheck(Func<Caller> caller, OperationFacts facts) : ITreeVisitor
{
    /// <summary>The first denial, or null if there has been none.</summary>
    public Refusal? Denied { get; private set; }

    public bool HasEnough => Denied is not null;

    public TreeStep Plan(TreeNode directory) => TreeStep.Descend;

    public void Enter(TreeNode directory)
    {
        if (RoleOf(directory) == EntryRole.VersionDirectory)
            return;
        if (directory is { Parent: { } parent, Entry: { } entry })
            CheckEntry(parent, entry);
        Deny(
            facts.AuthorizeWithoutPath(directory.CallerIn(caller()), EntryAction.List, directory.Self!),
            directory.Path
        );
    }

    public void File(TreeNode directory, FileEntry file)
    {
        if (EntryRoles.OfFile(RoleOf(directory), file.Name, file.File) != EntryRole.FileVersion)
            CheckEntry(directory, file);
    }

    public void Leave(TreeNode directory) { }

    public void Fail(TreeNode directory, Refusal why) => Deny(why, directory.Path);

    public Task PauseAsync() => Task.CompletedTask;

    private static EntryRole RoleOf(TreeNode directory) =>
        EntryRoles.OfName(directory.Entry?.Name ?? EosPath.ParseUnchecked(directory.Path).Name);

    private void CheckEntry(TreeNode directory, DirectoryEntry entry)
    {
        if (RoleOf(directory) == EntryRole.VersionDirectory)
            Deny(
                facts.AuthorizeWithoutPath(directory.CallerIn(caller()), EntryAction.List, directory.Self!),
                directory.Path
            );
        Deny(
            facts.AuthorizeWithoutPath(directory.CallerIn(caller()), EntryAction.Delete, directory.Self!, entry),
            directory.PathOf(entry.Name)
        );
    }

    private void Deny(Refusal? why, string path) =>
        Denied ??= why is null ? null : why with { Text = $"{path}: {why.Text}" };
}
