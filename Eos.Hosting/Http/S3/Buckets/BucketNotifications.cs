using System.Xml.Linq;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>Enables and disables bucket notifications. They go only to the administrator's webhooks.</summary>
internal static class BucketNotifications
{
    private const int MaxPolls = 300;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Applies the rules and waits until they cover all later changes.</summary>
    /// <returns>The value for the bucket's attribute; empty if there are no rules.</returns>
    public static async Task<string> SwitchAsync(S3Call call, XElement body)
    {
        NotificationRule.RemoveReadEvents(body);
        var (text, root) = (BucketSettings.TextOf(body), call.Dependencies.RootClient);
        var rules = NotificationRule.Parse(text);
        var known = (await root.AdministerAsync("webhook", "ls", [], null, call.Cancel)).Records.Select(webhook =>
            webhook["name"]
        );
        if (rules.Select(rule => rule.Webhook).Except(known).FirstOrDefault() is { } unknown)
            throw S3Error.Argument($"there is no webhook '{unknown}': ask an administrator to run 'eos webhook add'");
        if (rules.Count == 0 && call.Bucket[ObjectAttributes.Notifications] is null)
            return "";

        // Store the setting as the caller first, so that permission is checked before root applies it.
        await BucketSettings.StoreAsync(call, call.Client, ObjectAttributes.Notifications, text);
        using var timer = new PeriodicTimer(PollInterval);
        for (var polls = 0; polls < MaxPolls; polls++)
        {
            var report = await root.AdministerAsync(
                "tree",
                "notify",
                [call.Bucket.IdPath, rules.Count > 0 ? call.Bucket.Name : ""],
                null,
                call.Cancel
            );
            if (report.Records[0]["ready"] == "1")
                return rules.Count > 0 ? text : "";
            await timer.WaitForNextTickAsync(call.Cancel);
        }

        throw new EosException(Errno.TryAgain, "the bucket's directories are still being prepared: repeat the request");
    }
}
