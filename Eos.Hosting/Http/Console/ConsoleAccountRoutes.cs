namespace Eos.Host.Http;

/// <summary>The console's routes for an invitation, the caller's free space and single sign-on.</summary>
internal static class ConsoleAccountRoutes
{
    public static ConsoleRoute[] All =>
        [
            new(ConsoleRoutes.Post, "session/invitation", "Get the user of an invitation", "")
            {
                ExtraParameters = "{invitation}",
                Handler = DescribeInvitationAsync,
            },
            new(ConsoleRoutes.Get, "quota/left", "Get the space left in your home and teams", "quota left", "{path?}")
            {
                Options = "--teams",
            },
            new(ConsoleRoutes.Get, "sso", "Get the settings and counts of single sign-on", "sso status"),
            new(ConsoleRoutes.Post, "sso/enable", "Admit groups", "sso enable", "{groups}")
            {
                Options = "--days={days?} --quota={quota?}",
                Warning = "Their members get an account. Others who sign on are suspended, except administrators.",
            },
            new(ConsoleRoutes.Post, "sso/disable", "Stop following the provider", "sso disable")
            {
                Warning = "Sign-ons no longer create users or change teams, and no further account is suspended.",
            },
            new(ConsoleRoutes.Post, "teams/link", "Link to groups", "team link", "{name} {groups}"),
            new(ConsoleRoutes.Post, "teams/unlink", "Unlink the team", "team unlink", "{name}")
            {
                Warning = "Only the members who were added by hand stay.",
            },
        ];

    private static async Task DescribeInvitationAsync(ConsoleCall call)
    {
        var user = await call.Dependencies.Accounts.FindInvitedAsync(call.Http, call["invitation"]);
        await call.SendRecordsAsync([new { User = user.Name }]);
    }
}
