using System.Text.RegularExpressions;
using Eos.Api;
using Eos.Kernel;
using Microsoft.AspNetCore.Http;
using static Eos.Gateway.GatewayProtocol;

namespace Eos.Host.Http;

/// <summary>
/// Searches a tree for names that contain a text or match a pattern. It skips closed directories, and auxiliary files
/// unless the text is such a name.
/// </summary>
internal static class ConsoleSearch
{
    private const int MaxResults = 200;

    /// <summary>The time after which the results so far are sent. Pages wait 20 seconds for a response.</summary>
    private static readonly TimeSpan MaxDuration = TimeSpan.FromSeconds(15);

    /// <summary>Returns a regular expression. A text with <c>*</c> or <c>?</c> must match a whole name.</summary>
    internal static string PatternOf(string text)
    {
        var pattern = Regex.Escape(text);
        return text.AsSpan().ContainsAny('*', '?')
            ? $"(?is)^{pattern.Replace(@"\*", ".*").Replace(@"\?", @".\p{Mn}*")}$"
            : $"(?i){pattern}";
    }

    public static async Task RunAsync(ConsoleCall call)
    {
        var top = NamespaceCall.TrimTrailingSlash(call["path"]);

        // A node has no tables to normalize Unicode, so the client sends both spellings of accented letters.
        string[] texts = [call["text"], call["decomposed"]];
        var patterns = texts.Where(text => text != "").Distinct().Select(text => $"(?:{PatternOf(text)})");
        var query = new FindQuery { Name = string.Join('|', patterns), SkipVersions = true };
        var showsAuxiliary = TemporaryNames.IsAuxiliary(call["text"]);
        var depth = top.TrimEnd('/').Split('/').Length;
        var found = new List<Found>();
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(call.Cancel);
        stop.CancelAfter(MaxDuration);
        var isComplete = true;
        try
        {
            // A walk reports an unreadable top directory like any other, which would look like an empty result.
            await call.Client.ListAsync(top, cancel: call.Cancel).AnyAsync(call.Cancel);
            await call.Client.FindAsync(top, query, CollectAsync, stop.Token);
        }
        catch (OperationCanceledException) when (!call.Cancel.IsCancellationRequested)
        {
            isComplete = false;
        }

        var sorted = found
            .Take(MaxResults)
            .OrderBy(one => DirectoryOrder.NaturalKeyOf(one.Path.Split('/')[^1]), StringComparer.Ordinal)
            .ThenBy(one => DirectoryOrder.NaturalKeyOf(one.Path), StringComparer.Ordinal);
        await call.Http.Response.WriteAsJsonAsync(
            new { Records = sorted, Complete = isComplete && found.Count <= MaxResults },
            call.Cancel
        );

        async ValueTask CollectAsync(TreePart part)
        {
            found.AddRange(
                from row in part.Rows
                let path = NamespaceCall.TrimTrailingSlash(row.Path)
                where path != top && path.Split('/').All(name => EntryRoles.OfName(name).IsListed())
                where showsAuxiliary || !path.Split('/').Skip(depth).Any(TemporaryNames.IsAuxiliary)
                select new Found(path, row.Kind.ToString().ToLowerInvariant())
            );
            isComplete &= part.Faults.All(fault =>
                fault.Why is Errno.AccessDenied or Errno.NotPermitted or Errno.NoEntry
            );
            if (found.Count > MaxResults)
                await stop.CancelAsync();
        }
    }

    private sealed record Found(string Path, string Type);
}
