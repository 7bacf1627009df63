using System.CommandLine;
using System.Globalization;
using Eos.Api;
using Eos.Kernel;
using static Eos.Cli.Commands.Symbols;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Cli.Commands;

/// <summary>
/// The <c>recycle restore</c> command. It turns a path into a key first, so that a repeated request cannot restore a
/// second, older entry.
/// </summary>
internal static class RecycleRestoreCommand
{
    private const int MaxKeyDigits = 16;

    public static Command Build(Session session)
    {
        var entry = new Argument<string>("key")
        {
            Description = "A key from `recycle ls`, or a path, which stands for the entry that was deleted there last.",
        };
        Option[] flags =
        [
            Flag("--replace", "If the original path is in use, replace the existing entry, which is kept."),
            Flag("--keep-both", "If the original path is in use, restore under another name."),
            Flag("--force", "-f", "If the original path is in use, rename the existing entry to NAME.ID."),
            Flag("--parents", "-p", "Create missing parent directories."),
            Flag("--versions", "-r", "Has no effect: a file always returns with its versions."),
            NewReadersOption.Create(),
        ];
        var command = new Command("restore", "Restore a deleted file or directory tree.") { entry };
        Array.ForEach(flags, command.Add);
        var preview = Preview.OfRestore(session);
        preview.AddTo(command);
        Printing.SetAction(command, session, async (parsed, form, cancel) =>
        {
            var key = await FindKeyAsync(session, parsed.GetValue(entry)!, cancel);
            var options = Reports.OptionsOf(parsed, flags);
            if (!await preview.ShowAsync(parsed, form, [key], options, cancel))
                return 0;

            var report = await session.Client.AdministerAsync("recycle", "restore", [key], options, cancel);
            Reports.Print(session, form, report);
            return 0;
        });
        return command;
    }

    private static async Task<string> FindKeyAsync(Session session, string typed, CancellationToken cancel)
    {
        if (EntryNumber.IsOne(typed) || (typed.Length <= MaxKeyDigits && typed.All(char.IsAsciiHexDigit)))
            return typed;
        var path = (await session.ResolvePathAsync(typed, cancel)).TrimEnd('/');
        if (path == $"/{typed}" && !typed.Contains('/'))
            return typed; // Without a working directory, a bare name is a mistyped key.

        var deleted = await ListAsync(session, path, cancel);
        if (deleted.FindLast(item => PathOf(item) == path) is { } last)
            return last.ValueOf("restore-key");
        var tree = deleted.FindLast(item => RemotePath.IsWithin(path, PathOf(item)));
        var hint = tree is null ? "see 'eos recycle ls'" : $"it may be in {PathOf(tree)}, which you can restore";
        throw new EosException(Errno.NoEntry, $"{path}: is not in the recycle bin; {hint}");
    }

    private static bool IsNoSuchBin(Errno why) =>
        why is Errno.NotPermitted or Errno.AccessDenied or Errno.Invalid or Errno.NoEntry;

    private static string PathOf(AdminRecord item) => item.ValueOf("restore-path");

    /// <summary>Lists what was deleted at or above a path, oldest first.</summary>
    private static async Task<List<AdminRecord>> ListAsync(Session session, string path, CancellationToken cancel)
    {
        var own = NoOptions.Add("path", path);
        var items = new List<AdminRecord>();
        foreach (var bins in new[] { own, own.Add("all", ""), own.Add("project", RemotePath.Parent(path)) })
        {
            try
            {
                items.AddRange((await session.Client.AdministerAsync("recycle", "ls", [], bins, cancel)).Records);
            }
            catch (EosException error) when (bins != own && IsNoSuchBin(error.Why))
            {
                // The caller is not an administrator, or the path is not in a project.
            }
        }

        return
        [
            .. items
                .OrderBy(item => long.Parse(item.ValueOf("deletion-time"), CultureInfo.InvariantCulture))
                .ThenBy(item => item.ValueOf("restore-key"), StringComparer.Ordinal),
        ];
    }
}
