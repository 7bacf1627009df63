using static Eos.Tests.Support.Naming.NameTree;

namespace Eos.Tests.Support.Naming;

/// <summary>Decides whether an answer was true at some moment of its call.</summary>
internal static class CallAnswers
{
    /// <param name="overlapsUpload">Whether a file may be on its way, which already keeps its folder in use.</param>
    public static bool IsExplained(NameCall call, NameTree tree, CallProgress progress, bool overlapsUpload) =>
        (call.Result.Outcome, call.Kind) switch
        {
            (CallOutcome.Done, CallKind.Read) => tree.FilesAt(call.Path, call.Since)
                .Any(file => tree.ContentsOf(file, call.Since).Contains(call.Result.Value)),
            (CallOutcome.Done, CallKind.Stat) or (CallOutcome.Exists, CallKind.MakeFolder) => MayExist(
                call.Path,
                call,
                tree
            ),
            (CallOutcome.Done, CallKind.List) => IsListing(call, tree),
            (CallOutcome.Done, CallKind.Remove) when call.IsKey => progress.IsApplied
                || MayBeMissing(call.Path, call, tree),

            // The top of a tree stays if another client moves it away during the removal.
            (CallOutcome.Done, CallKind.RemoveTree) => progress.IsApplied
                || (MayExist(call.Path, call, tree) && MayBeMissing(call.Path, call, tree)),
            (CallOutcome.Done, _) => progress.IsApplied,

            (CallOutcome.NotFound, CallKind.Upload or CallKind.List or CallKind.Remove) when call.IsKey => false,
            (CallOutcome.NotFound, CallKind.Upload or CallKind.Write or CallKind.MakeFolder) => MayBeMissing(
                ParentOf(call.Path),
                call,
                tree
            ),
            (CallOutcome.NotFound, CallKind.Rename) => MayBeMissing(call.Path, call, tree)
                || MayBeMissing(ParentOf(call.Argument), call, tree),
            (CallOutcome.NotFound, _) => MayBeMissing(call.Path, call, tree),

            (CallOutcome.Exists or CallOutcome.NotEmpty, CallKind.Rename) => MayExist(call.Argument, call, tree),
            (CallOutcome.NotEmpty, CallKind.RemoveFolder or CallKind.RemoveTree) => tree.FoldersAt(
                    call.Path,
                    call.Since
                )
                .Any(folder => overlapsUpload || MayHaveEntries(folder, call, tree)),
            _ => false,
        };

    private static bool MayExist(string path, NameCall call, NameTree tree) =>
        tree.Resolve(path, call.Since).Exists(id => id is not null);

    /// <summary>A folder that a rename has replaced is gone, although its name has always existed.</summary>
    private static bool MayBeMissing(string path, NameCall call, NameTree tree) =>
        tree.Resolve(path, call.Since).Exists(id => id is null || (IsFolder(id) && tree.IsRemoved(id)));

    private static bool MayHaveEntries(string folder, NameCall call, NameTree tree) =>
        tree.NamesIn(folder).Any(name => tree.EntriesAt(folder, name, call.Since).Any(id => id is not null));

    /// <summary>A listing is not atomic, so each name is judged by itself.</summary>
    private static bool IsListing(NameCall call, NameTree tree)
    {
        var listed = call.Result.Value.Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (call.IsKey && listed.Length == 0 && MayBeMissing(call.Path, call, tree))
            return true;

        return tree.FoldersAt(call.Path, call.Since)
            .Any(folder =>
                tree.NamesIn(folder)
                    .Union(listed)
                    .All(name =>
                        tree.EntriesAt(folder, name, call.Since).Any(id => IsFile(id) == listed.Contains(name))
                    )
            );
    }
}
