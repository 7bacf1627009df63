using Eos.Api;
using Eos.Kernel;
using Eos.Namespace;
using Eos.Operations;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Admin;

/// <summary>
/// Implements <c>permissions compare SOURCE TARGET</c>, which a client sends before it copies an entry or, with
/// <c>--move</c>, moves it. If that would give the entry new readers, the report's only line is the warning, or with
/// <c>--refuse</c> the command fails.
/// </summary>
internal sealed class CompareReadersOperation(AdminFacts admin, OperationFacts facts)
    : Operation(admin.Request.Head, admin.Who, facts)
{
    protected override async Task<IFinal> RunAsync()
    {
        var (from, end) = await ResolveAsync(admin.Word(0), EntryAction.Enter);
        if (end is not null)
            return end;
        (var to, end) = await ResolveAsync(admin.Word(1), EntryAction.Create);
        if (end is not null)
            return end;

        var finder = new NewReaders(admin.Request.Head, Caller, Facts, Context);
        (var readers, end) = await (
            admin.Has("move") ? finder.FindForMoveAsync(from, to) : finder.FindForCopyAsync(from, to)
        );
        if (end is not null)
            return end;
        if (readers is null)
            return new Report(Op, [], []);
        return admin.Has("refuse")
            ? Refuse(NewReaders.CreateError(to, readers))
            : new Report(Op, [], [NewReaders.WarningOf(to, readers)]);
    }

    /// <summary>
    /// Resolves a path as the caller. A copy follows a final symbolic link, and creates missing directories.
    /// </summary>
    /// <param name="action">What the nearest directory must allow if the path is missing.</param>
    private async Task<Result<EosPath>> ResolveAsync(string text, EntryAction action)
    {
        var (path, end) = await ParseAsync(text);
        if (end is not null)
            return new(end);
        if (path.IsRoot)
            return Refuse(Errno.Invalid, "/: the root directory cannot be compared");

        var ((real, found), missing) = await LookUpInParentAsync(path);
        if (missing is Refused { Why: Errno.NoEntry } && action == EntryAction.Create)
        {
            var (parent, failed) = await ResolveAsync($"{path.Parent}", action);
            return failed is null ? parent.Child(path.Name) : new Result<EosPath>(failed);
        }
        if (missing is not null)
            return new(missing);
        if (Authorize(found.Entry is null ? action : EntryAction.Enter, real, found.Self, found.Entry) is { } denied)
            return Refuse(denied, path);
        if (found.Entry is FileEntry { File: { IsLink: true, IsHardLink: false } } && !admin.Has("move"))
            return await StatEntryAsync(path, follow: true) is ({ Path.IsRoot: false } target, null)
                ? target.Path
                : real;

        return real;
    }
}
