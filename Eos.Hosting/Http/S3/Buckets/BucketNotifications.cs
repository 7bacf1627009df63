using System.Xml.Linq;
using Eos.Api;
using Eos.Kernel;

namespace Eos.Host.Http;

/// <summary>Switches the notifications of a bucket on and off. They go only to the administrator's webhooks.</summary>
internal static class BucketNotifications
{
    private const int MaxPolls = 300;

    private static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Returns when all later changes will be sent.</summary>
    /// <returns>The bucket's attribute; empty: it has no rules.</returns>
    public static async Task<string> SwitchAsync(S3Call call, XElement body)
    {
        var (text, root) = (BucketSettings.TextOf(body), call.Parts.Own);
        var rules = NotificationRule.Parse(text);
        var known = (await root.AdministerAsync("webhook", "ls", [], null, call.Cancel)).Records.Select(webhook =>
            webhook["name"]
        );
        if (rules.Select(rule => rule.Webhook).Except(known).FirstOrDefault() is { } unknown)
            throw S3Error.Argument($"there is no webhook '{unknown}': an administrator runs 'eos webhook add'");
        if (rules.Count == 0 && call.Bucket[ObjectAttributes.Notifications] is null)
            return "";

        // The caller must be able to store the setting before anything is switched for him.
        await BucketSettings.StoreAsync(call, call.Client, ObjectAttributes.Notifications, text);
        using var timer = new PeriodicTimer(PollInterval);
        for (var polls = 0; polls < MaxPolls; polls++)
        {
            var report = await root.AdministerAsync(
                "tree",
                "notify",
                [call.Bucket.Number, rules.Count > 0 ? call.Bucket.Name : ""],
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
