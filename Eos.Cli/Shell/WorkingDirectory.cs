namespace Eos.Cli.Shell;

/// <summary>
/// Keeps the working directory in the namespace between invocations, in the file that EOS_PWD_FILE names.
/// </summary>
internal static class WorkingDirectory
{
    /// <summary>The file that stores the working directory, or null if the directory is not saved.</summary>
    public static string? File =>
        Environment.GetEnvironmentVariable("EOS_PWD_FILE") is { Length: > 0 } file ? file : null;

    /// <summary>Returns the saved directory, or the root if the file is missing or has no absolute path.</summary>
    public static string Load(string? file)
    {
        try
        {
            var kept =
                file is not null && System.IO.File.Exists(file) ? System.IO.File.ReadAllText(file).TrimEnd('\n') : "/";
            return kept.StartsWith('/') ? RemotePath.Resolve("/", kept) : "/";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return "/";
        }
    }

    public static void Save(string? file, string directory)
    {
        if (file is null)
            return;
        try
        {
            System.IO.File.WriteAllText(file, directory + "\n");
        }
        catch (Exception problem) when (problem is IOException or UnauthorizedAccessException)
        {
            throw Failure.FromLocal(file, problem);
        }
    }
}
