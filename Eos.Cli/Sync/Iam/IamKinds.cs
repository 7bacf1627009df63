namespace Eos.Cli.Sync;

/// <summary>The kinds of findings about the users of MinIO, as the report names them.</summary>
internal static class IamKinds
{
    public const string Keys = "access keys",
        Inactive = "inactive keys",
        External = "external users",
        Rights = "rights of keys",
        VersionDeletion = "rights to delete versions",
        Administration = "administrative rights",
        Secrets = "secrets",
        Grants = "grants to owners of keys";
}
