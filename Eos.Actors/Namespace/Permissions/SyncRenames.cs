using Eos.Api;
using Eos.Kernel;

namespace Eos.Namespace;

/// <summary>
/// Recognizes a private file that was renamed and changed on a laptop. The client deletes it and uploads a new file, in
/// either order and with nothing that connects the two. So every upload that may be the renamed file becomes private:
/// one by the same user, to the same directory, near the time of the deletion, and with the same stem or extension.
/// </summary>
internal static class SyncRenames
{
    /// <summary>The max time between the deletion and the upload.</summary>
    public static readonly TimeSpan Window = TimeSpan.FromMinutes(5);

    /// <summary>Returns the patterns of a file's possible new names: <c>*.txt</c> and <c>a.*</c> for a.txt.</summary>
    /// <remarks>A deletion is recorded in <see cref="SaveSteps"/> with each pattern in place of a name.</remarks>
    public static string[] PatternsOf(string name) =>
        [$"*{Path.GetExtension(name).ToLowerInvariant()}", $"{Path.GetFileNameWithoutExtension(name)}.*"];

    /// <summary>Checks whether two names have the same stem or extension.</summary>
    public static bool AreSimilar(string name, string other) => PatternsOf(name).Intersect(PatternsOf(other)).Any();

    /// <summary>Returns the deleted private file that a new file may be, or null.</summary>
    public static FileRecord? FindOriginal(DirectoryState s, string name, uint uid, Instant now) =>
        !s.Saves.Vacated.IsEmpty && EntryRoles.OfName(name).IsListed()
            ? PatternsOf(name)
                .Select(pattern => s.Saves.Find(pattern, uid, now))
                .FirstOrDefault(step => step is not null && now - step.Stamp.At <= Window)
                ?.File
            : null;

    /// <summary>Checks whether a stored file may be the one that its owner is deleting under another name.</summary>
    public static bool MayBeRenamed(FileEntry file, string deleted, uint uid, Instant now) =>
        file.Name != deleted
        && file.File.Owner.Uid == uid
        && now - file.File.Times.Born <= Window
        && EntryRoles.OfName(file.Name).IsListed()
        && AreSimilar(file.Name, deleted);
}
