namespace Eos.Instance;

/// <summary>The sections with a row for each user, credential or share. They are large, and change often.</summary>
internal static class AccountSections
{
    public const string User = InstanceState.AccountPrefix + "user",
        Team = InstanceState.AccountPrefix + "team",
        Reserved = InstanceState.AccountPrefix + "reserved",
        Login = InstanceState.AccountPrefix + "login",
        Origin = InstanceState.AccountPrefix + "origin",
        Revoked = InstanceState.AccountPrefix + "revoked",
        Share = InstanceState.AccountPrefix + "share",
        EndedShare = InstanceState.AccountPrefix + "ended-share",
        LeftShare = InstanceState.AccountPrefix + "left-share",
        SignOn = InstanceState.AccountPrefix + "sso",
        SignOnDate = InstanceState.AccountPrefix + "sso-date",
        TeamLink = InstanceState.AccountPrefix + "team-link",
        Password = "password",
        Console = "console";

    /// <summary>The S3 keys. They are written as rows under <see cref="InstanceRows.AccessKeys"/>.</summary>
    public const string AccessKey = InstanceState.AccountPrefix + "s3-key";

    /// <summary>The last use of each S3 key, and the uids that have seen the secret of each team's key.</summary>
    public const string AccessKeyUse = InstanceState.AccountPrefix + "s3-use",
        AccessKeyViewers = InstanceState.AccountPrefix + "s3-seen";

    /// <summary>The last use of each other stored credential, from format 10.</summary>
    public const string CredentialUse = InstanceState.AccountPrefix + "use";

    /// <summary>The rules that map web identities to users and teams.</summary>
    public const string TrustRule = InstanceState.AccountPrefix + "s3-trust";

    /// <inheritdoc cref="UnrestoredRows"/>
    public const string Unrestored = InstanceState.AccountPrefix + "unrestored";

    public static bool Contains(string section) =>
        section
            is User
                or Team
                or Reserved
                or Login
                or Origin
                or Revoked
                or Share
                or EndedShare
                or LeftShare
                or SignOn
                or SignOnDate
                or TeamLink
                or Password
                or Console
                or AccessKey
                or AccessKeyUse
                or AccessKeyViewers
                or CredentialUse
                or TrustRule
                or Unrestored;
}
