#Requires -RunAsAdministrator
<#
.SYNOPSIS
Installs tenet.exe as a Windows service, or removes it.
.EXAMPLE
./install-service.ps1 -ConfigFile C:\Tenet\tenet.yaml
./install-service.ps1 -Remove
#>
param(
    [string] $Name = 'Tenet',
    [string] $Program = (Join-Path $PSScriptRoot 'tenet.exe'),
    [string] $ConfigFile,
    [switch] $Remove
)
$ErrorActionPreference = 'Stop'

if ($Remove) {
    if (Get-Service $Name -ErrorAction SilentlyContinue) {
        Stop-Service $Name
        sc.exe delete $Name | Out-Null
    }
    Write-Output "$Name is removed; its data directory is not touched."
    return
}
if (-not (Test-Path $Program)) { throw "There is no $Program. Name tenet.exe with -Program." }
if (-not $ConfigFile) { throw 'Name a configuration file (YAML or JSON, the keys are flag names) with -ConfigFile; it must set data-dir and log-outputs.' }
$config = (Resolve-Path $ConfigFile).Path

# A directory below C:\ inherits that every user may read and write. One that exists may have other uses, so it is not changed.
$pattern = '(?m)(?:^|[{,]\s*")(?:data|wal)-dir"?\s*:\s*["'']?([A-Za-z]:[\\/][^"''#\r\n]*)'
$directories = @([regex]::Matches([IO.File]::ReadAllText($config), $pattern) | ForEach-Object { $_.Groups[1].Value.Trim().Replace('\\', '\') })
if (-not $directories) { Write-Warning "$config has no data-dir that begins with a drive letter. Allow only SYSTEM and Administrators in that directory yourself." }
# SYSTEM and Administrators, whose names depend on the language.
$access = '/inheritance:r', '/grant:r', '*S-1-5-18:(OI)(CI)F', '*S-1-5-32-544:(OI)(CI)F'
foreach ($directory in $directories | Sort-Object) {
    if (Test-Path -LiteralPath $directory) {
        Write-Warning "$directory exists, and keeps its access rights. Check them with icacls: only SYSTEM and Administrators need any."
        continue
    }
    New-Item -ItemType Directory -Path $directory | Out-Null
    icacls.exe $directory @access | Out-Null
    if ($LASTEXITCODE -ne 0) { throw "icacls could not restrict $directory. Its drive must have NTFS or ReFS." }
}
New-Service -Name $Name -BinaryPathName "`"$Program`" --config-file `"$config`"" -StartupType Automatic `
    -Description "A distributed key-value store that speaks etcd's protocols" | Out-Null
# A member that stopped itself is started again; a stop that was asked for is left alone.
sc.exe failure $Name reset= 86400 actions= restart/5000/restart/5000/restart/60000 | Out-Null
Start-Service $Name
Write-Output "$Name is installed and started with $config."
