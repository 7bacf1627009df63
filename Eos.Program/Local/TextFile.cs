using System.Text;
using Eos.Kernel;

namespace Eos.Program;

/// <summary>The small files in the folder of a local instance.</summary>
internal static class TextFile
{
    /// <summary>Null: it is not there, empty, or not for this user.</summary>
    public static string? Read(string path)
    {
        try
        {
            return File.Exists(path) && File.ReadAllText(path).TrimEnd('\n') is { Length: > 0 } text ? text : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    public static void Write(string path, string text) =>
        StableStorage.WriteFile(path, Encoding.UTF8.GetBytes(text + "\n"));
}
